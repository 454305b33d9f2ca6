/* SPDX-License-Identifier: MIT
 *
 * How the journal is kept the same on all nodes: the protocol of src/replication/replica.c, as a model. docs/internals/REPLICATION.md
 * explains the protocol, and test_model runs the checks.
 *
 * One process, every step atomic. A "side" is a set of nodes that Corosync takes along together: all its members deliver
 * the same messages in the same order, so one queue, and one copy of what follows from the messages, are enough. A cut
 * leaves both sides with the queue and with the old membership for as long as they like, for nobody is told at once; in
 * this time a side may deliver what the other never gets. When the members are told (CHANGE), what is left of others'
 * messages is dropped, and what members had sent comes later, in the new membership. H is what programs were told.
 * A node that crashes is one that is cut off, does some more steps, and comes back with only its disk.
 *
 * Checked: what anybody is told is one history (publish); a request is in it once (publish); a primary lacks nothing of it
 * when its epoch begins (begin); no node cuts what it has told (write). With -DLIVE: when nothing more happens to the
 * nodes, those that are enough for it have answered everything (last lines).
 *
 * Simpler than the code: a FOLLOW message and a copy of the journal are one with the write that follows (write), several
 * entries can be under way, and all nodes have journals that vote from the start. Half of the voters are one node of
 * two here; voters.pml has more.
 *
 * How to run a check, here the largest:
 *   spin -a -DR=2 -DD=2 replica.pml && gcc -O2 -w -DSAFETY -DHC4 -DMEMLIM=11000 -o pan pan.c && ./pan -m200000 -w28
 * Small ones do with -DCOLLAPSE instead of -DHC4 and -w24. spin's options:
 *   -DNN=3|2 nodes    -DR=1|2 requests    -DD=n cuts and crashes    -DLIVE    -DSCRATCH: begin before the first epoch
 *   -DM_name: with a mutation, which must be found. Three nodes, with -DD=1 -DROOMY: ACK LENGTH ANY TWICE PROMISE DELIVERY
 *             DISK EMPTY, with -DD=2 -DROOMY: EPOCH; two nodes, with -DR=1 -DD=2: EARLY FENCE BROKEN GUEST. CAUGHT is harmless.
 * Endless runs: spin -a -DLIVE -DNOHOLE -DR=2 -DD=1 replica.pml && gcc -O2 -w -DNP -DCOLLAPSE -o pan pan.c && ./pan -l -m200000
 * A counterexample in words, with the same options:  spin -T -k replica.pml.trail -D... replica.pml | grep -E '^ *(node|side)'
 */
#ifndef NN
#define NN 3            /* nodes */
#endif
#ifndef R
#define R 2             /* requests */
#endif
#ifndef D
#define D 2             /* disturbances: cuts and crashes together */
#endif
#ifndef QS
#define QS 3            /* a node does not send while so many messages of its side are under way */
#endif
#if NN==2
#define L (R+2*D+1)         /* entries that change the voters lie in the journal too */
#define ALL 3
#else
#ifdef ROOMY            /* room for what a mutation does too much */
#define L (R+1)
#else
#define L R
#endif
#define ALL 7
#endif
#define QL 9
#define SAY(s,v,w) printf(s,v,w);   /* spin -t with the same options tells a counterexample in words */
#define BIT(n) (1<<(n))
#define CNT(m) (((m)&1)+(((m)>>1)&1)+(((m)>>2)&1))
#ifdef M_ACK            /* mutation: one acknowledgement too few is enough */
#define MAJC(m,v) (2*CNT((m)&(v)) + 2 > CNT(v))
#else
#define MAJC(m,v) (2*CNT((m)&(v)) > CNT(v))
#endif
#define MAJ(m,v) (2*CNT((m)&(v)) > CNT(v))

#ifdef M_EPOCH          /* mutation: an epoch continues after the members have changed */
#define NEXT(p) (p+(p==0))
#define M_PROMISE
#else
#define NEXT(p) (p+1)
#endif

#define STATE 0
#define PROMISE 1
#define ENTRY 2
#define ACK 3

typedef Side {
  byte mem;             /* members; 0: this side does not exist */
  bit  chg;             /* the membership has changed and they have not been told */
  byte owe;             /* have not sent their STATE */
  byte got;             /* whose STATE has been delivered */
  byte best, bep, blen, bvot, mp; /* the best journal so far, the highest promise */
  byte E;               /* epoch that was decided on, 0: none */
  bit  exc;             /* decided by the survivor of two, after fencing */
  byte prm;             /* who has promised E */
  bit  on;              /* E has begun */
  byte made;            /* requests that the primary has taken */
  byte vot;             /* who counts */
  byte set;             /* requests that are in log */
  byte vpos;            /* where in log the last change of the voters ends */
  byte clen; byte log[L];   /* the primary's journal, as delivered */
  byte ack[NN]          /* 1 + length that is on the member's disk under E */
};
Side V[NN];             /* a side's index is its lowest member */
chan q[NN] = [QL] of { byte, byte, byte, byte, byte, byte };

typedef Node {          /* on disk */
  byte prom, ep, ln, vot; byte log[L];
};
Node N[NN];
byte at[NN];            /* side, or NN: down */
byte pub[NN];           /* what the node's programs have been told */
#if NN==2
bit unb[NN];            /* this process has seen a commit in which it had to take part */
bit fok[NN];            /* since it was last met, the other one's service is known to be over, by fencing or from Corosync */
byte starts;
#endif
byte out[NN];           /* own STATEs that have not come back */
byte H[L]; byte hlen;   /* the history: what anybody has ever been told */
byte dist;
byte solo;              /* 1 + the node that was just cut off: sides do not meet before they merge, so what it still does
                           alone can be taken first, without loss */
byte next;              /* the same for the one whom it left behind alone */
#ifdef LIVE
bit calm;
#endif
hidden byte t, f, a, b, x, y, i, j, k, m, s;

inline forget(c) {      /* what follows from the messages of a membership */
  V[c].chg=0; V[c].owe=V[c].mem; V[c].got=0; V[c].best=0; V[c].bep=0; V[c].blen=0; V[c].bvot=0; V[c].mp=0; V[c].E=0; V[c].exc=0;
  V[c].prm=0; V[c].on=0; V[c].made=0; V[c].vot=0; V[c].set=0; V[c].vpos=0; V[c].clen=0;
  for (i : 0 .. L-1) { V[c].log[i]=0 } for (i : 0 .. NN-1) { V[c].ack[i]=0 }
}
inline wipe(c) { V[c].mem=0; forget(c); do :: len(q[c])>0 -> q[c]?_,_,_,_,_,_ :: else -> break od }
inline copy(d,c) {      /* the other half of a cut side knows and expects the same */
  V[d].owe=V[c].owe; V[d].got=V[c].got; V[d].best=V[c].best; V[d].bep=V[c].bep; V[d].blen=V[c].blen; V[d].bvot=V[c].bvot; V[d].mp=V[c].mp;
  V[d].E=V[c].E; V[d].exc=V[c].exc; V[d].prm=V[c].prm; V[d].on=V[c].on; V[d].made=V[c].made; V[d].vot=V[c].vot; V[d].set=V[c].set; V[d].vpos=V[c].vpos; V[d].clen=V[c].clen;
  for (i : 0 .. L-1) { V[d].log[i]=V[c].log[i] } for (i : 0 .. NN-1) { V[d].ack[i]=V[c].ack[i] }
  k=len(q[c]);
  do :: k>0 -> q[c]?t,f,a,b,x,y; q[c]!t,f,a,b,x,y; q[d]!t,f,a,b,x,y; k-- :: else -> break od
}
inline dropothers(c) {  /* messages of nodes that have left */
  k=len(q[c]);
  do :: k>0 -> q[c]?t,f,a,b,x,y; if :: V[c].mem & BIT(f) -> q[c]!t,f,a,b,x,y :: else fi; k-- :: else -> break od
}
inline publish(n,upto) {
  i=pub[n];
  do :: i<upto ->
        if :: i<hlen -> assert(H[i]==N[n].log[i])     /* two histories */
           :: else -> assert(i==hlen);
              for (j : 0 .. L-1) { assert(j>=hlen || (H[j]&7)>=4 || (H[j]&7)!=(N[n].log[i]&7)) }  /* a request twice */
              SAY("   node %d tells its programs %d\n",n,N[n].log[i]) H[i]=N[n].log[i]; hlen++ fi; i++
     :: else -> break od;
  if :: upto>pub[n] -> pub[n]=upto :: else fi
}
#ifdef M_GUEST          /* mutation: having been there is enough to continue alone later */
#define COUNTS(c,n) true
#else
#define COUNTS(c,n) (V[c].vot & BIT(n))
#endif
/* Node s may publish the entries that are on its own disk, and on others' as their delivered acknowledgements say. */
inline commit(c,s) {
  if
  :: (V[c].mem & BIT(s)) && N[s].ep==V[c].E ->
     k=N[s].ln+1; m=0;
     do :: k>0 -> m=BIT(s); for (i : 0 .. NN-1) { if :: V[c].ack[i]>=k -> m=m|BIT(i) :: else fi };
                  if :: MAJC(m,V[c].vot) -> break :: else -> k-- fi
        :: else -> break od;
     if :: k>0 -> k--; publish(s,k);
#if NN==2
           if :: k>=V[c].vpos && COUNTS(c,s) -> unb[s]=1 :: else fi
#endif
        :: else fi
  :: else
  fi
}
inline begin(c) {       /* the journal of the primary, as it told it, is where E continues */
  V[c].on=1; V[c].clen=V[c].blen;
  for (i : 0 .. L-1) { V[c].log[i]=N[V[c].best].log[i]; if :: (V[c].log[i]&7)!=0 && (V[c].log[i]&7)<4 -> V[c].set=V[c].set|BIT(V[c].log[i]&7)
                                                              :: (V[c].log[i]&7)>=4 -> V[c].vpos=i+1 :: else fi }
  if :: V[c].exc -> V[c].log[V[c].clen]=V[c].E*8+4+V[c].vot; V[c].clen++; V[c].vpos=V[c].clen :: else fi;
  V[c].blen=0; V[c].bep=0; V[c].bvot=0; V[c].mp=0; V[c].prm=0;      /* no longer needed */
  if :: !V[c].chg -> assert(hlen<=V[c].clen);        /* nothing that was told may be missing */
        for (i : 0 .. L-1) { assert(i>=hlen || H[i]==V[c].log[i]) } :: else fi
}
#ifdef M_LENGTH         /* mutation: the longest journal wins, whatever its epoch */
#define BETTER (x>V[c].blen)
#else
#ifdef M_ANY            /* mutation: the lowest node is primary, whatever it has */
#define BETTER (f<V[c].best)
#else
#define BETTER (b>V[c].bep || (b==V[c].bep && (x>V[c].blen || (x==V[c].blen && f<V[c].best))))
#endif
#endif
#ifdef M_FENCE          /* mutation: the survivor of two does not wait for the fencing */
#define FENCED(n) true
#else
#define FENCED(n) fok[n]
#endif
#ifdef M_BROKEN         /* mutation: a process that has just started may continue alone */
#define UNBROKEN(n) true
#else
#define UNBROKEN(n) unb[n]
#endif
#define MAY_HALVE(c,n) (V[c].got==BIT(n) && V[c].mem==BIT(n) && !V[c].chg && FENCED(n) && UNBROKEN(n) && V[c].blen<L-1)
inline halve(c,n) { V[c].vot=BIT(n); V[c].exc=1; V[c].E=NEXT(V[c].mp) }
inline deliver(c) {
  q[c]?t,f,a,b,x,y; SAY("side %d: message %d",c,t) SAY(" from %d: %d",f,a) SAY(" %d %d\n",b,x)
  if
  :: t==STATE ->
     if :: V[c].mem & BIT(f) -> out[f]-- :: else fi;
     if :: V[c].got & BIT(f) -> skip
        :: else ->
           if :: V[c].E==0 ->
                 if :: a>V[c].mp -> V[c].mp=a :: else fi;
                 if :: V[c].got==0 || BETTER -> V[c].best=f; V[c].bep=b; V[c].blen=x; V[c].bvot=y :: else fi;
                 V[c].got=V[c].got|BIT(f);
                 if :: MAJ(V[c].got,V[c].bvot) -> V[c].vot=V[c].bvot; V[c].E=NEXT(V[c].mp)
#if NN==2
                    :: !MAJ(V[c].got,V[c].bvot) && MAY_HALVE(c,f) -> halve(c,f)
#endif
                    :: else fi
              :: else -> V[c].got=V[c].got|BIT(f) fi
     fi;
#ifdef M_PROMISE        /* mutation: the epoch begins without the promises */
     if :: V[c].E!=0 && !V[c].on && (V[c].mem & BIT(V[c].best)) -> begin(c) :: else fi
#endif
  :: t==PROMISE && a==V[c].E && !V[c].on ->
     V[c].prm=V[c].prm|BIT(f);
     if :: MAJ(V[c].prm,V[c].vot) && (V[c].mem & BIT(V[c].best)) -> begin(c) :: else fi
  :: t==ENTRY && V[c].on && a==V[c].E && f==V[c].best ->
     V[c].log[V[c].clen]=a*8+b; V[c].clen++;
     if :: b>=4 -> V[c].vot=b-4; V[c].vpos=V[c].clen :: else -> V[c].set=V[c].set|BIT(b) fi
  :: t==ACK && V[c].on && a==V[c].E ->
     V[c].ack[f]=b+1; for (e : 0 .. NN-1) { commit(c,e) }
  :: else
  fi
}
inline write(n) {       /* one fsync: the rest of the journal, the epoch, the promise */
  c=at[n];
  for (i : 0 .. L-1) { assert(i>=pub[n] || (i<V[c].clen && N[n].log[i]==V[c].log[i])) }  /* never cut what was told */
  for (i : 0 .. L-1) { N[n].log[i]=V[c].log[i] }
  N[n].ln=V[c].clen; N[n].ep=V[c].E; N[n].vot=V[c].vot;
  if :: N[n].prom<V[c].E -> N[n].prom=V[c].E :: else fi;
#ifdef M_DELIVERY       /* mutation: told when it is on the node's own disk */
  k=N[n].ln; publish(n,k);
#else
  commit(c,n);
#endif
  q[c]!ACK,n,V[c].E,V[c].clen,0,0
}
hidden byte c, d, e;
inline cut(n) {         /* n alone on one side, the rest on the other */
  c=at[n]; dist++;
  if :: (V[c].mem & (BIT(n)-1)) -> d=n; V[d].mem=BIT(n); V[c].mem=V[c].mem & ~BIT(n); at[n]=d
     :: else -> m=V[c].mem & ~BIT(n); d=n+1; do :: m & BIT(d) -> break :: else -> d++ od;
        V[d].mem=m; V[c].mem=BIT(n); for (i : 0 .. NN-1) { if :: m & BIT(i) -> at[i]=d :: else fi } fi;
  copy(d,c); V[c].chg=1; V[d].chg=1;
#if NN==3
  solo=n+1; m=V[c+d-at[n]].mem; next=0; if :: m==1 -> next=1 :: m==2 -> next=2 :: m==4 -> next=3 :: else fi
#endif
}
#if NN==2
inline crash(n) { assert(V[at[n]].mem & BIT(n));
  if :: V[at[n]].mem != BIT(n) -> cut(n) :: else -> dist++ fi;
  wipe(at[n]); at[n]=NN; out[n]=0; unb[n]=0; fok[n]=0
}
#else
inline rest(n) {        /* n has done what it does alone. What it has sent comes when it meets others; or it dies, and nothing does */
  dropothers(n); forget(n); V[n].owe=0; solo=next; next=0
}
#endif
inline merge(c1,d1,turn) {     /* what members had sent comes in the order of either side */
  dropothers(c1); dropothers(d1); s=len(q[c1]);
  do :: len(q[d1])>0 -> q[d1]?t,f,a,b,x,y; q[c1]!t,f,a,b,x,y :: else -> break od;
  do :: turn && s>0 -> q[c1]?t,f,a,b,x,y; q[c1]!t,f,a,b,x,y; s-- :: else -> break od;
  for (i : 0 .. NN-1) { if :: V[d1].mem & BIT(i) -> at[i]=c1 :: else fi };
  V[c1].mem=V[c1].mem|V[d1].mem; wipe(d1); forget(c1);
#if NN==2
  fok[0]=0; fok[1]=0
#endif
}
#define ROOM(c) (len(q[c])<QS)
inline mk(c1,r) { q[c1]!ENTRY,V[c1].best,V[c1].E,r,0,0; V[c1].made=V[c1].made|BIT(r) }
#define INLOG(c,r) (V[c].set & BIT(r))

#ifdef LIVE
#define ACTIVE (!calm)
#else
#define ACTIVE true
#endif
#if NN==3               /* one of three alone decides nothing */
#define RUN(c) ((solo && c==solo-1) || (!solo && CNT(V[c].mem)>1))
#define UP(n) true
#else
#define RUN(c) (V[c].mem!=0)
#define UP(n) (at[n]<NN)
#endif
#define DELIVER(c) :: d_step { RUN(c) && len(q[c])>0 -> deliver(c); skip }
/* of what was under way at a cut, a side delivers the first part, and of the rest only what its own members had sent */
#ifdef NOHOLE           /* for the search for endless runs: a step that may find nothing to drop would be one */
#define HOLE(c)
#else
#define HOLE(c)    :: d_step { RUN(c) && V[c].chg && len(q[c])>0 -> dropothers(c); skip }
#endif
#define CHANGE(c)  :: d_step { !solo && RUN(c) && V[c].chg -> SAY("side %d: told of members %d\n",c,V[c].mem) dropothers(c); forget(c); skip }
/* what a node tells of itself must still hold when it is delivered: until all its STATEs have come back, it promises and writes nothing */
#define TELL(n)    :: d_step { UP(n) && RUN(at[n]) && (V[at[n]].owe & BIT(n)) && ROOM(at[n]) -> \
                        SAY("node %d: sends STATE, length %d\n",n,N[n].ln) V[at[n]].owe=V[at[n]].owe & ~BIT(n); out[n]++; q[at[n]]!STATE,n,N[n].prom,N[n].ep,N[n].ln,N[n].vot; skip }
#ifdef M_EARLY          /* mutation: until one of them has */
#define HEARD(n) (V[at[n]].got & BIT(n))
#else
#define HEARD(n) ((V[at[n]].got & BIT(n)) && !(V[at[n]].owe & BIT(n)) && out[n]==0)
#endif
#define PROM(n)    :: d_step { UP(n) && RUN(at[n]) && V[at[n]].E>N[n].prom && HEARD(n) && !V[at[n]].on && ROOM(at[n]) -> \
                        SAY("node %d: promises %d\n",n,V[at[n]].E) N[n].prom=V[at[n]].E; q[at[n]]!PROMISE,n,V[at[n]].E,0,0,0; skip }
#define WRITE(n)   :: d_step { UP(n) && RUN(at[n]) && V[at[n]].on && HEARD(n) && (N[n].ep!=V[at[n]].E || N[n].ln<V[at[n]].clen) && ROOM(at[n]) -> SAY("node %d: writes to length %d\n",n,V[at[n]].clen) write(n); skip }
#ifdef M_TWICE          /* mutation: a new primary does not know what the journal has settled */
#define KNOWN(c,r) false
#else
#define KNOWN(c,r) INLOG(c,r)
#endif
#define MAKE(c,r)  :: d_step { RUN(c) && V[c].on && (V[c].mem & BIT(V[c].best)) && ROOM(c) && !(V[c].made & BIT(r)) && !KNOWN(c,r) && \
                        (r==1 || (V[c].made & BIT(r-1)) || KNOWN(c,r-1)) && FITS(c) -> SAY("side %d: primary makes entry for request %d\n",c,r) mk(c,r); skip }
#define CUT(n)     :: d_step { ACTIVE && !solo && dist<D && UP(n) && V[at[n]].mem!=BIT(n) -> SAY("node %d: cut off from side %d\n",n,at[n]) cut(n); skip }
#define MERGE(c,d) :: d_step { ACTIVE && !solo && V[c].mem!=0 && V[d].mem!=0 -> SAY("sides %d and %d: merge\n",c,d) merge(c,d,0); skip } \
                   :: d_step { ACTIVE && !solo && V[c].mem!=0 && V[d].mem!=0 && len(q[c])>0 && len(q[d])>0 -> SAY("sides %d and %d: merge, the other way\n",c,d) merge(c,d,1); skip }
#if NN==2
#define FITS(c) (V[c].clen<L-1)
#define CRASH(n) :: d_step { ACTIVE && dist<D && UP(n) -> SAY("node %d: crashes, side %d\n",n,at[n]) crash(n); skip }
/* only the service ends: Corosync tells the other one so, which is as good as fencing */
#define OVER(n)  :: d_step { ACTIVE && dist<D && V[0].mem==ALL && !V[0].chg -> SAY("node %d: service ends %d\n",n,0) crash(n); fok[1-n]=1; skip }
#define START(n) :: d_step { ACTIVE && !UP(n) && starts<D -> SAY("node %d: starts %d\n",n,0) starts++; at[n]=n; V[n].mem=BIT(n); forget(n); skip }
#ifdef M_CAUGHT         /* mutation: the second node counts again before it has everything */
#define CAUGHT(c) true
#else
#define CAUGHT(c) V[c].ack[1-V[c].best]==V[c].clen+1
#endif
#define ADD(c)   :: d_step { V[c].on && V[c].mem==ALL && !V[c].chg && V[c].vot!=ALL && CAUGHT(c) && !(V[c].made & 128) && ROOM(c) && FITS(c) -> SAY("side %d: both are to count, epoch %d\n",c,V[c].E) mk(c,7); skip }
#define FENCE(n) :: d_step { UP(n) && V[at[n]].mem==BIT(n) && !V[at[n]].chg && !fok[n] && V[at[n]].E==0 -> \
                        SAY("node %d: fences the other (%d: up)\n",n,UP(1-n)) if :: UP(1-n) -> dist--; crash(1-n) :: else fi; fok[n]=1; \
                        if :: MAY_HALVE(n,n) -> halve(n,n) :: else fi; skip }
#else
#define FITS(c) true
#define REST(n)  :: d_step { solo==n+1 -> SAY("node %d: is alone, cut off %d\n",n,0) rest(n); skip }
#ifdef M_DISK           /* mutation: acknowledged before it is on disk */
#define LOSE(n) if :: N[n].ln>0 -> N[n].ln--; N[n].log[N[n].ln]=0 :: else fi;
#else
#define LOSE(n)
#endif
#ifdef M_EMPTY          /* mutation: a node with a new disk still has its vote */
#undef LOSE
#define LOSE(n) N[n].prom=0; N[n].ep=0; N[n].ln=0; pub[n]=0; for (e : 0 .. L-1) { N[n].log[e]=0 }
#endif
#define DIE(n)   :: d_step { solo==n+1 && len(q[n])>0 -> SAY("node %d: dies, its messages too %d\n",n,0) LOSE(n) wipe(n); out[n]=0; V[n].mem=BIT(n); rest(n); skip }
#endif
#if NN==2               /* who has to get on: both, or a survivor that has been in step, or who is the only one who counts */
#define MUST(c) (V[c].mem==ALL || (V[c].mem!=0 && (unb[c] || N[c].vot==V[c].mem)))
#else
#define MUST(c) MAJ(V[c].mem,ALL)
#endif

init {
  d_step {
    for (e : 0 .. NN-1) { N[e].vot=ALL; at[e]=0 } V[0].mem=ALL; forget(0);
#ifndef SCRATCH         /* begin in the middle: epoch 1 is on, all have it on disk */
    V[0].owe=0; V[0].got=ALL; V[0].E=1; V[0].on=1; V[0].vot=ALL; for (e : 0 .. NN-1) { N[e].ep=1; N[e].prom=1; V[0].ack[e]=1 }
#endif
    e=0 }
end:
  do
  DELIVER(0) DELIVER(1) HOLE(0) HOLE(1) CHANGE(0) CHANGE(1) TELL(0) TELL(1) PROM(0) PROM(1) WRITE(0) WRITE(1)
  MAKE(0,1) MAKE(1,1)
#if R>1
  MAKE(0,2) MAKE(1,2)
#endif
#if R>2
  MAKE(0,3) MAKE(1,3)
#endif
  CUT(0) MERGE(0,1)
#if NN==2
  ADD(0) ADD(1) FENCE(0) FENCE(1) CRASH(0) CRASH(1) OVER(0) OVER(1) START(0) START(1)
#else
  CUT(1) CUT(2) MERGE(0,2) MERGE(1,2) REST(0) REST(1) REST(2) DIE(0) DIE(1) DIE(2)
  DELIVER(2) HOLE(2) TELL(2) PROM(2) WRITE(2) MAKE(2,1)
#if R>1
  MAKE(2,2)
#endif
#endif
#ifdef LIVE             /* from some time on no more faults happen: then the remaining requests must be answered */
  :: !calm -> calm=1
  :: else -> assert(calm);
     assert((!MUST(0) || (INLOG(0,R) && hlen==V[0].clen)) && (!MUST(1) || (INLOG(1,R) && hlen==V[1].clen)));
     d_step { for (e : 0 .. NN-1) { assert(!UP(e) || !MUST(at[e]) || pub[e]==hlen) } e=0 } break
#endif
  od
}
