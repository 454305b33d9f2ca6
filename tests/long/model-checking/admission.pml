/* SPDX-License-Identifier: MIT
 *
 * One membership in which node 0 joins a running cluster: src/replication/admission.c before the
 * election, with the messages in every order. replica.pml has the rest of the protocol. There a
 * STATE may be late for any time, so holding one back is safe.
 *
 * Checked: node 0 is elected only after a recovery of this cluster; no other node is kept out
 * without one; a journal that differs follows no primary; and an election ends, also if node 0 of
 * three or more hangs. Of the claims it has the recovery, the supporters and the running service.
 *
 * spin's options: -DNN=2|3|4 nodes. Mutations: -DM_OPEN, -DM_FAMILY, -DM_PAST, -DM_CONTENT.
 */
#define BIT(n) (1<<(n))
#define ALL (BIT(NN)-1)
#define OTHERS (ALL-1)
#define CNT(m) (((m)&1)+(((m)>>1)&1)+(((m)>>2)&1)+(((m)>>3)&1))

/* Node 0 is the only voter of its journal. The others are the voters of theirs. */
mtype = { FOREIGN, FOREIGN_RECOVERED, PAST, FORKED, RECOVERED };
mtype journal;
byte old;               /* nodes of release 1.2.0 */
byte hung;
byte hello, verdict;    /* whose message was delivered */
byte admitted, out, state;
byte primary;           /* a set: node 0, or the others */

#define SAME_HISTORY (journal==PAST || journal==FORKED)
#define KNOWN (hello | (state & old))
#define COMPARED (!SAME_HISTORY || (verdict | old)==OTHERS)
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
#define KNOWS_ALL (KNOWN==ALL && COMPARED)
#define YIELDS(n) (n==0 -> DIFFERS && !WINS : (hello & 1) && WINS)
#define HAS_MOST(n) (n==0 -> !DIFFERS && 2*CNT(1 | verdict | (state & old))>NN \
                          : 2*CNT(KNOWN & OTHERS)>NN)
#ifdef M_OPEN           /* every journal takes part */
#define MAY(n) true
#else
#define MAY(n) (!YIELDS(n) && (KNOWS_ALL || HAS_MOST(n)) && (n!=0 || DIFFERS || IN_TURN))
#endif

inline elect() {        /* as in release 1.2.0 */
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
  assert(primary!=1 || journal==RECOVERED)
}

#define IS(n,set) ((set) & BIT(n))
#define UNDECIDED(n) (IS(n,hello) && !IS(n,admitted | out))
#define NODE(n) \
  :: d_step { n<NN && !IS(n,hello | old | hung) -> hello=hello | BIT(n) } \
  :: d_step { n>0 && SAME_HISTORY && IS(0,hello) && IS(n,hello) && !IS(n,verdict) -> \
              verdict=verdict | BIT(n) } \
  :: d_step { UNDECIDED(n) && MAY(n) -> admitted=admitted | BIT(n) } \
  :: d_step { UNDECIDED(n) && YIELDS(n) && KNOWS_ALL -> out=out | BIT(n) } \
  :: d_step { IS(n,admitted | old) && !IS(n,state) -> state=state | BIT(n); elect() }

init {
  if
  :: journal=FOREIGN :: journal=FOREIGN_RECOVERED :: journal=PAST :: journal=FORKED
  :: journal=RECOVERED
  fi;
  do :: journal!=FORKED && old<OTHERS -> old=old+2 :: break od;   /* 1.2.0 compares nothing */
  if :: NN>2 -> hung=1 :: skip fi;
  do
  NODE(0) NODE(1) NODE(2) NODE(3)
  :: else -> break
  od;
  if
  :: hung -> assert(primary==OTHERS && !out)
  :: !hung && journal==RECOVERED -> assert(primary==1)
  :: else -> assert(primary==OTHERS && out==(journal!=PAST) && state==ALL-out)
  fi
}
