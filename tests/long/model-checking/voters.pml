/* SPDX-License-Identifier: MIT
 *
 * Models how the voters change, and when half of them continue: src/replication/voters.c, and
 * "Half of the voters" in docs/internals/REPLICATION.md. replica.pml has the messages, and so is
 * too large for four nodes. Here one membership follows the other, because sides that do not reach
 * each other can take their steps in any order. A membership may end after any step.
 *
 * Checked, at each election: the primary has every committed entry, and its epoch is the highest.
 * So the journal that was written last is the best, and epochs and entries need no numbers: a node
 * that writes becomes node 0, and those before it move up. The states are finite, and the search
 * covers any number of cuts, crashes and changes.
 *
 * Three shortcuts keep it small. A crash only makes a node forget, so it happens when a half needs
 * it. A node with the last entry sees its commit at once: otherwise it would only agree to less.
 * And an ordinary entry has the effect of a new epoch of the same members.
 *
 * Left out: replaced disks, and copies that take time.
 *
 *   -DEXACT    without the shortcuts, so that a proof can be older than a restart
 *   -DNN=n     nodes, at most 6
 *   -DFIXED    corosync.conf does not change
 *   -DK=n      at most so many epochs, and the election after them
 *   -DM_name   a mutation, which must be found: see check-replica
 */
#ifndef K
#define K 0
#endif
#ifndef EXACT
#define EXACT 0
#endif
#define ALL ((1 << NN) - 1)
#define BIT(n) (1 << (n))
#define COUNT(m) (((m)&1) + ((m)>>1&1) + ((m)>>2&1) + ((m)>>3&1) + ((m)>>4&1) + ((m)>>5&1))
#define MAJORITY(m, v) (2 * COUNT((m) & (v)) > COUNT(v))
#define IS_COMMITTED MAJORITY(holders, voters)
#define WITHIN(a, b) (((a) & ~(b)) == 0)

/* All of these are sets of nodes. */
byte disk[NN];      /* the voters of a node's last entry */
byte steady[NN], involved[NN], ended[NN]; /* as in struct replica */
byte complete;      /* they have every committed entry */
byte promised;      /* they have promised the last epoch */
byte members;
byte voters;        /* those of the primary's last entry; empty if there is no epoch */
byte followers;     /* they have written in this epoch */
byte holders;       /* they have the primary's last entry */

bit is_half;        /* half of the voters have begun this epoch, and have dropped none yet */
byte elections, best, chosen, victim;
byte i, kept, agreed; /* 0 between the steps */

#define RENAME(m, n) m = (m & ~(BIT(n + 1) - 1)) | (m & (BIT(n) - 1)) << 1 | (m >> n & 1)
#define RENAME_ALL(sets, n) \
  kept = sets[n]; i = n; \
  do :: i > 0 -> sets[i] = sets[i - 1]; i-- :: else -> break od; \
  sets[0] = kept; \
  for (i : 0 .. NN - 1) { RENAME(sets[i], n) }

inline forget(n) { steady[n] = 0; involved[n] = 0 }

inline meet(n) { ended[n] = ended[n] & ~members }

inline crash(n) {
  forget(n);
  for (i : 0 .. NN - 1) { ended[i] = (i == n -> 0 : ended[i] | BIT(n)) }
  i = 0
}

inline see_commit(n) { steady[n] = members & voters; involved[n] = members | voters }

inline write(n) {
#ifndef M_UNNOTED   /* only commits are noted, and not the epochs after them */
  steady[n] = steady[n] & members & voters; involved[n] = involved[n] | members | voters;
  if :: !(steady[n] & BIT(n)) -> forget(n) :: else fi;
#endif
  printf("node %d writes the voters %d, and becomes node 0\n", n, voters);
  disk[n] = voters; meet(n);
  promised = promised | BIT(n); followers = followers | BIT(n); holders = holders | BIT(n);
  if
  :: IS_COMMITTED ->
     complete = holders;
     for (i : 0 .. NN - 1) {
       if :: !EXACT && (holders & voters & BIT(i)) -> see_commit(i) :: else fi
     }
  :: else -> complete = complete | BIT(n)
  fi;
  RENAME_ALL(disk, n); RENAME_ALL(steady, n); RENAME_ALL(involved, n); RENAME_ALL(ended, n);
  RENAME(complete, n); RENAME(promised, n); RENAME(members, n); RENAME(voters, n);
  RENAME(followers, n); RENAME(holders, n);
  i = 0; kept = 0
}

inline propose(v) { voters = v; holders = 0; is_half = 0 }

#ifdef M_ABSENT     /* a member of the half may have been absent */
#define IS_STEADY(n) (steady[n] != 0)
#else
#define IS_STEADY(n) WITHIN(members, steady[n])
#endif
#ifdef M_THIRD      /* a node that is being added or removed does not matter, as in release 1.3.0 */
#define AGREES(n) IS_STEADY(n)
#else
#define AGREES(n) (IS_STEADY(n) && WITHIN(involved[n], disk[best]))
#endif
#ifdef M_ONE        /* one member decides for the half */
#define IS_AGREED (agreed != 0)
#else
#define IS_AGREED (agreed == members)
#endif

#define HAS_PROOF(n) (!EXACT || (disk[best] & ~members & ended[n]))
inline end_victim() {
#ifndef M_FENCE     /* the half does not wait for the fencing, or a restart forgets nothing */
  if :: !EXACT -> forget(victim) :: else fi;
#endif
  skip
}

inline begin_epoch() {
  printf("members %d elect node %d, and %d promise\n", members, best, chosen);
  assert(complete & BIT(best));
  if
  :: K && elections == K -> members = 0; is_half = 0
  :: else ->
     elections = (K -> elections + 1 : 0);
     voters = disk[best]; promised = chosen;
     for (i : 0 .. NN - 1) { if :: chosen & BIT(i) -> meet(i) :: else fi }
     if :: is_half -> end_victim() :: else fi
  fi;
  best = 0; chosen = 0; i = 0
}

#define HEARD (members & ~(BIT(best) - 1))
#define CANDIDATES (members & disk[best])
#define NEEDED (COUNT(disk[best]) / 2 + 1)
inline elect_by_majority() {
  assert((promised & BIT(best)) || !MAJORITY(HEARD & ~promised, disk[best]));
  begin_epoch()
}

inline elect_by_half() {
  if
  :: disk[best] & ~members & BIT(victim) ->
     for (i : 0 .. NN - 1) {
       if :: (members & BIT(i)) && AGREES(i) && HAS_PROOF(i) -> agreed = agreed | BIT(i) :: else fi
     }
  :: else
  fi;
  if
  :: IS_AGREED -> assert(members & promised); chosen = members; is_half = 1; begin_epoch()
  :: else -> members = 0
  fi;
  best = 0; victim = 0; agreed = 0; i = 0
}

#ifdef M_HASTE      /* the half drops a voter before all its members have followed the epoch */
#define HAVE_FOLLOWED true
#else
#define HAVE_FOLLOWED (holders == members || COUNT(members) == 1)
#endif
#ifdef M_ALL        /* the half drops all absent voters */
#define WITHOUT(n) members
#else
#define WITHOUT(n) (voters & ~BIT(n))
#endif
#if defined(FIXED)
#define REMOVABLE 0
#elif defined(M_PRESENT) /* a member can lose its vote */
#define REMOVABLE (COUNT(voters) > 1 -> voters : 0)
#else
#define REMOVABLE (voters & ~members)
#endif

#define STEPS(n) \
  :: d_step { EXACT && !members && n < NN -> crash(n) } \
  :: d_step { members & ~holders & BIT(n) -> write(n) } \
  :: d_step { (followers & voters & (EXACT -> ALL : ~holders) & BIT(n)) && IS_COMMITTED -> \
              see_commit(n) } \
  :: d_step { (followers & ~voters & BIT(n)) && IS_COMMITTED -> propose(voters | BIT(n)) } \
  :: d_step { (REMOVABLE & BIT(n)) && IS_COMMITTED -> propose(voters & ~BIT(n)) } \
  :: d_step { is_half && (voters & ~members & BIT(n)) && HAVE_FOLLOWED -> propose(WITHOUT(n)) }
#define CHOOSE(n) \
  if \
  :: n != best \
  :: n < NN -> members = members | BIT(n) \
  fi
#define PROMISE(n) \
  if \
  :: d_step { (CANDIDATES & BIT(n)) && COUNT(chosen) < NEEDED -> chosen = chosen | BIT(n) } \
  :: COUNT(chosen | CANDIDATES & ~(BIT(n + 1) - 1)) >= NEEDED \
  fi

/* The STATEs of better journals than `best` come too late. The `chosen` nodes promise. */
init {
  d_step { for (i : 0 .. NN - 1) { disk[i] = ALL } complete = ALL; promised = ALL; i = 0 }
end:
  do
  STEPS(0) STEPS(1) STEPS(2) STEPS(3) STEPS(4) STEPS(5)
  :: d_step { EXACT && IS_COMMITTED -> propose(voters) }
  :: d_step { members -> members = 0; followers = 0; propose(0) }
  :: atomic {
       !members ->
       do :: best < NN - 1 -> best++ :: break od;
       if
       :: 2 * COUNT(disk[best] >> best) < COUNT(disk[best]) -> best = 0
       :: else ->
          CHOOSE(5); CHOOSE(4); CHOOSE(3); CHOOSE(2); CHOOSE(1); CHOOSE(0);
          if
          :: MAJORITY(HEARD, disk[best]) ->
             PROMISE(0); PROMISE(1); PROMISE(2); PROMISE(3); PROMISE(4); PROMISE(5);
             d_step { elect_by_majority() }
          :: (HEARD & CANDIDATES) == members && 2 * COUNT(members) == COUNT(disk[best]) ->
             do :: victim < NN - 1 -> victim++ :: break od;
             skip; d_step { elect_by_half() }
          :: else -> members = 0; best = 0
          fi
       fi
     }
  od
}
