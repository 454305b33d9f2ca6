/* SPDX-License-Identifier: MIT
 *
 * Node 0 joins a running cluster: src/replication/releases.c and admission.c before the election,
 * with the messages in every order. After a conflict the administrator keeps its journal or lets it
 * join, and a second membership follows. replica.pml has the rest of the protocol. There a STATE
 * may be late for any time, so holding one back is safe.
 *
 * Checked: node 0 is elected only after a recovery of this cluster, no other node is kept out
 * without one, an election ends, also if node 0 of three or more hangs, and each choice ends with
 * the chosen leader. Of the claims it has the recovery, the supporters and the running service.
 *
 * Any nodes may instead run a release that is too old, and then take part whenever they like. Once
 * today's nodes have heard one of them, each has left or has sent no STATE. Until then, the STATEs
 * of today's nodes never count beside that of a journal that differs, unless after a recovery.
 *
 * spin's options: -DNN=2|3|4 nodes.
 * Mutations: -DM_OPEN, -DM_FAMILY, -DM_PAST, -DM_CONTENT, -DM_KEEP, -DM_RELEASE, -DM_STAY.
 */
#define BIT(n) (1<<(n))
#define IS(n,set) ((set) & BIT(n))
#define ALL (BIT(NN)-1)
#define OTHERS (ALL-1)
#define CNT(m) (((m)&1)+(((m)>>1)&1)+(((m)>>2)&1)+(((m)>>3)&1))

/* Node 0 is the only voter of its journal. The others are the voters of theirs. */
mtype = { FOREIGN, FOREIGN_RECOVERED, PAST, FORKED, RECOVERED };
mtype journal;
byte old;               /* nodes of release 1.3 or older */
byte hung;
byte hello, verdict;    /* whose message was delivered */
byte admitted, out, state;
byte left;              /* nodes that have left the group, because their STATE counts */
byte primary;           /* a set: node 0, or the others */

#define SAME_HISTORY (journal==PAST || journal==FORKED)
#define COMPARED (!SAME_HISTORY || verdict==OTHERS)
#ifdef M_CONTENT        /* only numbers are compared */
#define DIFFERS (!SAME_HISTORY)
#else
#define DIFFERS (journal!=PAST)
#endif
#define HAS_RECOVERIES (journal==RECOVERED || journal==FOREIGN_RECOVERED)
#ifdef M_FAMILY         /* a recovery wins in any cluster */
#define WINS HAS_RECOVERIES
#else
#define WINS (journal==RECOVERED)
#endif
#ifdef M_PAST           /* a journal does not wait for one with later voters */
#define IN_TURN true
#else
#define IN_TURN (state & OTHERS)
#endif
#define KNOWS_ALL (hello==ALL && COMPARED)
#ifdef M_KEEP           /* a journal that is kept stays in its own family */
#define KEPT FOREIGN_RECOVERED
#else
#define KEPT RECOVERED
#endif
#define HEARD_OLD ((hello | state) & old)
#ifdef M_RELEASE        /* a node takes part beside any release */
#define RELEASES_FIT true
#else
#define RELEASES_FIT (!HEARD_OLD)
#endif
#if defined(M_STAY) || defined(M_RELEASE)
                        /* a node whose STATE is sent stays in the group */
#define MUST_LEAVE 0
#else
#define MUST_LEAVE (HEARD_OLD -> state & ~old : 0)
#endif
#define YIELDS(n) (n==0 -> DIFFERS && !WINS : (hello & 1) && WINS)
#define HAS_MOST(n) (n==0 -> !DIFFERS && 2*CNT(1 | verdict)>NN : 2*CNT(hello & OTHERS)>NN)
#ifdef M_OPEN           /* every journal takes part */
#define MAY(n) true
#else
#define MAY(n) (!YIELDS(n) && (KNOWS_ALL || HAS_MOST(n)) && (n!=0 || DIFFERS || IN_TURN))
#endif
#define PRESENT (state & ~left)

inline elect() {
  left=left | MUST_LEAVE;
  if
  :: (state & 1) && HAS_RECOVERIES -> primary=1
  :: else ->
     if
     :: !primary && state==1 -> primary=1
     :: !primary && (state & 1) && !SAME_HISTORY -> primary=1
     :: !primary && 2*CNT(state & OTHERS)>NN-1 -> primary=OTHERS
     :: else
     fi
  fi;
  assert(primary!=1 || journal==RECOVERED || IS(0,old));
  assert(!(PRESENT & 1) || !(PRESENT & OTHERS) || journal==PAST || journal==RECOVERED ||
         !(PRESENT & ~old))
}

/* An old node sends its STATE at any time. That of 1.2 sends no HELLO before it. */
#define UNDECIDED(n) (IS(n,hello) && !IS(n,admitted | out | old))
#define NODE(n) \
  :: d_step { n<NN && !IS(n,hello | hung | state) -> hello=hello | BIT(n); \
              left=left | MUST_LEAVE } \
  :: d_step { n>0 && SAME_HISTORY && IS(0,hello) && IS(n,hello) && !IS(n,verdict) -> \
              verdict=verdict | BIT(n) } \
  :: d_step { UNDECIDED(n) && MAY(n) && RELEASES_FIT -> admitted=admitted | BIT(n) } \
  :: d_step { UNDECIDED(n) && YIELDS(n) && KNOWS_ALL -> out=out | BIT(n) } \
  :: d_step { IS(n,admitted | old) && !IS(n,state | hung) -> state=state | BIT(n); elect() }

inline meet() {
  hello=0; verdict=0; admitted=0; out=0; state=0; primary=0;
  do
  NODE(0) NODE(1) NODE(2) NODE(3)
  :: else -> break
  od
}

init {
  if
  :: journal=FOREIGN :: journal=FOREIGN_RECOVERED :: journal=PAST :: journal=FORKED
  :: journal=RECOVERED
  fi;
  do :: old<ALL -> old++ :: break od;
  if :: NN>2 -> hung=1 :: skip fi;
  meet();
  if
  :: old & ~hung -> assert(!(PRESENT & ~old)); goto end
  :: else
  fi;
  if
  :: hung -> assert(primary==OTHERS && !out)
  :: !hung && journal==RECOVERED -> assert(primary==1)
  :: else -> assert(primary==OTHERS && out==(journal!=PAST) && state==ALL-out)
  fi;
  if                    /* an empty journal only lags */
  :: IS(0,out) -> journal=PAST; meet(); assert(primary==OTHERS && state==ALL)
  :: IS(0,out) -> journal=KEPT; meet(); assert(primary==1)
  :: else
  fi;
end:
  skip
}
