/* SPDX-License-Identifier: MIT
 *
 * Node 0 joins a running cluster: src/replication/admission.c before the election, with the
 * messages in every order. After a conflict the administrator keeps its journal or lets it join,
 * and a second membership follows. replica.pml has the rest of the protocol. There a STATE may be
 * late for any time, so holding one back is safe.
 *
 * Checked: unless release 1.3.0 guesses otherwise, node 0 is elected only after a recovery of this
 * cluster, no other node is kept out without one, and an election ends, also if node 0 of three or
 * more hangs. Beside 1.3.0 too, two journals that differ never both take part without a recovery,
 * and each choice ends with the chosen leader. Of the claims it has the recovery, the supporters
 * and the running service.
 *
 * spin's options: -DNN=2|3|4 nodes.
 * Mutations: -DM_OPEN, -DM_FAMILY, -DM_PAST, -DM_CONTENT, -DM_UNMET, -DM_KEEP; with two nodes
 * -DM_INSIST.
 */
#define BIT(n) (1<<(n))
#define IS(n,set) ((set) & BIT(n))
#define ALL (BIT(NN)-1)
#define OTHERS (ALL-1)
#define CNT(m) (((m)&1)+(((m)>>1)&1)+(((m)>>2)&1)+(((m)>>3)&1))

/* Node 0 is the only voter of its journal. The others are the voters of theirs. Release 1.3.0
 * prefers an OLDER journal to a young cluster that has never met its node, and a LONGER one to that
 * of a single running node. */
mtype = { FOREIGN, FOREIGN_RECOVERED, PAST, FORKED, RECOVERED, OLDER, LONGER };
mtype journal;
byte old;               /* nodes of release 1.2.0 */
byte guessing;          /* nodes of release 1.3.0 */
byte hung;
byte hello, verdict;    /* whose message was delivered */
byte admitted, out, state;
byte primary;           /* a set: node 0, or the others */

#define SAME_HISTORY (journal==PAST || journal==FORKED || journal==LONGER)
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
#ifdef M_UNMET          /* a HELLO tells which voters have never been present */
#define SEEM_YOUNG OTHERS
#else
#define SEEM_YOUNG (guessing & OTHERS)
#endif
#ifdef M_INSIST         /* a node ignores what release 1.3.0 will decide */
#define INSISTS false
#else
#define INSISTS IS(0,guessing)
#endif
#define GUESSES(n) ((journal==OLDER && IS(n,guessing) && (n!=0 || SEEM_YOUNG==OTHERS)) || \
                    (journal==LONGER && (IS(n,guessing) || INSISTS)))
#define IS_GUESSED ((journal==OLDER && (guessing & OTHERS)) || (journal==LONGER && guessing))
#ifdef M_KEEP           /* a journal that is kept stays in its own family */
#define KEPT FOREIGN_RECOVERED
#else
#define KEPT RECOVERED
#endif
#define YIELDS(n) (n==0 -> DIFFERS && !WINS && !GUESSES(0) : (hello & 1) && (WINS || GUESSES(n)))
#define HAS_MOST(n) (n==0 -> !DIFFERS && 2*CNT(1 | verdict | (state & old))>NN \
                          : 2*CNT(KNOWN & OTHERS)>NN && !GUESSES(n))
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
  assert(primary!=1 || journal==RECOVERED || IS_GUESSED);
  assert(!(state & 1) || !(state & OTHERS) || journal==PAST || journal==RECOVERED)
}

#define UNDECIDED(n) (IS(n,hello) && !IS(n,admitted | out))
#define NODE(n) \
  :: d_step { n<NN && !IS(n,hello | old | hung) -> hello=hello | BIT(n) } \
  :: d_step { n>0 && SAME_HISTORY && IS(0,hello) && IS(n,hello) && !IS(n,verdict) -> \
              verdict=verdict | BIT(n) } \
  :: d_step { UNDECIDED(n) && MAY(n) -> admitted=admitted | BIT(n) } \
  :: d_step { UNDECIDED(n) && YIELDS(n) && KNOWS_ALL -> out=out | BIT(n) } \
  :: d_step { IS(n,admitted | old) && !IS(n,state) -> state=state | BIT(n); elect() }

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
  :: journal=RECOVERED :: NN>2 -> journal=OLDER :: NN==2 -> journal=LONGER
  fi;
  if
  :: journal==OLDER || journal==LONGER -> do :: guessing<ALL -> guessing++ :: break od
  :: journal==FORKED    /* 1.2.0 compares nothing */
  :: else -> do :: old<OTHERS -> old=old+2 :: break od
  fi;
  if :: NN>2 && !IS_GUESSED -> hung=1 :: skip fi;
  meet();
  if
  :: hung -> assert(primary==OTHERS && !out)
  :: !hung && journal==RECOVERED -> assert(primary==1)
  :: IS_GUESSED -> assert(out)
  :: else -> assert(primary==OTHERS && out==(journal!=PAST) && state==ALL-out)
  fi;
  if                    /* an empty journal only lags */
  :: IS(0,out) -> journal=PAST; meet(); assert(primary==OTHERS && state==ALL)
  :: IS(0,out) -> journal=KEPT; meet(); assert(primary==1)
  :: else
  fi
}
