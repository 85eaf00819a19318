/*
 * The takeover protocol of one meeting, for the Spin model checker (model_test.go runs it).
 *
 * Three nodes take every role in turn. Any request or reply can be lost, a request can be executed
 * after its sender has timed out, and any node can restart with an empty memory. Failure detectors
 * are arbitrary: an owner can end a term, and a standby can ask for the takeover, at any time.
 *
 * Checked by assertions:
 *   1. A generation has at most one owner.
 *   2. No SRTP index is used twice.
 *   3. A new owner has every event that a client has seen.
 *
 * With DATABASE, a term's witness can be the database. At any time the database is copied, by a
 * promotion or a restore. The copy lacks all later writes, and both go on answering. With
 * SYNCHRONOUS the copy is a synchronous standby, so the old primary's later commits are canceled.
 *
 * With RELAY, the database carries an owner's request to another node. The request can be executed
 * any number of times, and its answer read at any later time.
 *
 * With SITE, any node can conclude at any time that its site is cut off, and open the room again
 * without a grant, beside any owner. It destroys its contexts, and its clients make new keys.
 *
 * Each macro NO_... removes one rule of the protocol, and must make the check fail.
 */
#define N 3
#ifndef GENERATIONS
#define GENERATIONS 2
#endif
#ifndef PACKETS
#define PACKETS 3  /* the fewest that overrun a lease and collide */
#endif
#ifndef RESTARTS
#define RESTARTS 1
#endif
#define LEASE 1
#define UNLIMITED 255
#define NOBODY 255

#define NONE 0
mtype = { REGISTER, APPOINT, COPY, RESIGN, EVICT, TAKEOVER, HANDOVER, GRANTED };

typedef Node {
	/* Owner. */
	bool owns, registered, armed;
	byte generation, standby, next, limit, events;
	/* Standby. */
	bool hot;
	byte term, ended, from, start, copiedEvents;
	/* The one outstanding request of this node. */
	mtype request;
	byte to, requestTerm, requestStart, requestEvents;
	bool waiting, withinTerm;
};
Node node[N];

/* The witnesses' records, by generation. */
byte witnessOf[GENERATIONS + 1] = NOBODY;
byte winner[GENERATIONS + 1] = NOBODY;

#ifdef DATABASE
#define ABSENT 254
typedef Server { byte row[GENERATIONS + 1] = ABSENT };  /* ABSENT, NOBODY or the winner */
Server server[2];
bool copied;
bool byDatabase[GENERATIONS + 1];
#define witnessFor(term, other) (byDatabase[term] -> N : third(_pid, other))
#define record server[g].row[me.requestTerm]
#else
#define witnessFor(term, other) third(_pid, other)
#endif

#ifdef RELAY
mtype relayed;
byte relayFrom, relayTo, relayTerm;
bool relayAgreed;
#ifdef NO_ANSWER_TERM
#define answerApplies true
#else
#define answerApplies (me.generation == relayTerm)
#endif
#endif

#ifdef SITE
byte siteNode = NOBODY, siteNext;
bool siteHasOldKeys;
#endif

/* History. */
byte ownerOf[GENERATIONS + 2] = NOBODY;
short usedIndices;
byte sentPackets, seenEvents, restarts;

#define me node[_pid]
#define peer node[me.to]
#define third(x, y) (N - (x) - (y))

inline claim(claimant, claimed) {
	assert(ownerOf[claimed] == NOBODY || ownerOf[claimed] == claimant);
	ownerOf[claimed] = claimant
}

inline endTerm(n) {
	if
	:: node[n].term != 0 -> node[n].ended = node[n].term
	:: else
	fi;
	node[n].term = 0; node[n].hot = false; node[n].from = 0; node[n].start = 0; node[n].copiedEvents = 0
}

inline stop(n) {
	node[n].owns = false; node[n].registered = false; node[n].armed = false;
	node[n].generation = 0; node[n].standby = 0; node[n].next = 0; node[n].limit = 0; node[n].events = 0
}

inline activate(a, nextGeneration, index, count) {
	claim(a, nextGeneration);
	assert(count >= seenEvents);
	stop(a);
	node[a].owns = true; node[a].generation = nextGeneration; node[a].next = index; node[a].limit = UNLIMITED; node[a].events = count;
	node[a].waiting = false;
	endTerm(a); node[a].ended = 0
}

inline ask(kind, target, id) {
	me.request = kind; me.to = target; me.requestTerm = id; me.waiting = true
}

inline forgetRequest() {
	me.request = NONE; me.to = 0; me.requestTerm = 0; me.requestStart = 0; me.requestEvents = 0; me.waiting = false; me.withinTerm = false
}

/* The peer executes the outstanding request, and sets ok to its verdict. */
inline execute() {
	ok = false;
	if
	:: me.request == REGISTER -> witnessOf[me.requestTerm] = me.to; ok = true
	:: me.request == APPOINT ->
		if
		:: !peer.owns && peer.term < me.requestTerm && peer.ended < me.requestTerm ->
			endTerm(me.to); peer.term = me.requestTerm; peer.from = _pid; ok = true
		:: else
		fi
	:: me.request == COPY ->
		if
		:: peer.term == me.requestTerm ->
			peer.hot = true; peer.start = me.requestStart; peer.copiedEvents = me.requestEvents; ok = true
		:: else
		fi
	:: me.request == RESIGN ->
		if
		:: peer.term == me.requestTerm -> endTerm(me.to)
		:: else
		fi;
#ifdef NO_RESIGN_RECORD
		ok = !peer.owns
#else
		ok = peer.ended == me.requestTerm
#endif
	:: me.request == EVICT || me.request == TAKEOVER ->
		if
#ifdef NO_REGISTRATION
		:: winner[me.requestTerm] == NOBODY -> witnessOf[me.requestTerm] = me.to; winner[me.requestTerm] = _pid
#else
		:: witnessOf[me.requestTerm] == me.to && winner[me.requestTerm] == NOBODY -> winner[me.requestTerm] = _pid
#endif
		:: else
		fi;
#ifdef NO_SINGLE_GRANT
		ok = witnessOf[me.requestTerm] == me.to
#else
		ok = witnessOf[me.requestTerm] == me.to && winner[me.requestTerm] == _pid
#endif
	:: me.request == HANDOVER ->  /* during a term it uses the term's connection, which a takeover or a restart ends */
		if
#ifdef NO_HANDOVER_CONNECTION
		:: !peer.owns ->
#else
		:: !peer.owns && (me.requestTerm == peer.term || me.requestTerm == peer.ended || !me.withinTerm) ->
#endif
			activate(me.to, me.requestTerm + 1, me.requestStart, me.requestEvents)
		:: else
		fi
	fi
}

#ifdef DATABASE
/* Server g executes the outstanding request. */
inline executeInDatabase() {
	if
	:: me.request == REGISTER && record == ABSENT -> record = NOBODY; ok = true
	:: me.request != REGISTER && record == NOBODY -> record = _pid; ok = true
#ifdef NO_COMPARE_AND_SET
	:: me.request != REGISTER && record < N -> record = _pid; ok = true
#elif !defined(NO_REPEATED_WRITE)
	:: me.request != REGISTER && record == _pid -> ok = true
#endif
#ifdef NO_DATABASE_REGISTRATION
	:: me.request != REGISTER && record == ABSENT -> record = _pid; ok = true
#endif
	:: else
	fi;
#if defined(SYNCHRONOUS) && !defined(NO_CANCELED_COMMIT)
	if
	:: ok && copied && g == 0 -> ok = false
#ifdef NO_REPEATED_WRITE
	:: !ok && me.request != REGISTER && record == _pid -> ok = true  /* a read waits for no standby */
#endif
	:: else
	fi
#endif
}

/* A row whose stamp does not match is as good as absent. */
inline copyDatabase(stampsMatch) {
	copied = true;
	for (g : 0 .. GENERATIONS) { server[1].row[g] = (stampsMatch -> server[0].row[g] : ABSENT) }
	g = 0
}
#endif

/* The sender acts on a positive reply. */
inline proceed() {
	if
	:: me.request == REGISTER && me.owns -> me.registered = true
	:: me.request == APPOINT && me.owns -> me.armed = true
	:: me.request == COPY && me.owns -> me.limit = me.requestStart; seenEvents = me.requestEvents
	:: (me.request == RESIGN || me.request == EVICT) && me.owns -> me.armed = false; me.limit = UNLIMITED
	:: else
	fi
}

inline receiveReply() {
	if
	:: ok && me.request == TAKEOVER -> me.request = GRANTED
	:: ok && me.request != TAKEOVER -> proceed(); forgetRequest()
	:: else -> forgetRequest()
	fi;
	ok = false
}

active [N] proctype Process() {
	bool ok;
	byte g;
	atomic {
		if
		:: _pid == 0 -> activate(0, 0, 0, 0)
		:: else
		fi
	}
end:
	do
	/* Media, and one chat message. */
	:: d_step { me.owns && me.next < me.limit && sentPackets < PACKETS ->
		assert((usedIndices & (1 << me.next)) == 0);
		usedIndices = usedIndices | (1 << me.next); me.next++; sentPackets++ }
	:: d_step { me.owns && me.events == 0 -> me.events = 1 }
#ifdef NO_OUTPUT_COMMIT
	:: d_step { me.owns && seenEvents < me.events -> seenEvents = me.events }
#else
	:: d_step { me.owns && !me.armed && seenEvents < me.events -> seenEvents = me.events }
#endif

	/* The owner's requests. */
	:: atomic { me.owns && !me.armed && me.request == NONE && me.generation < GENERATIONS ->
		me.generation++; claim(_pid, me.generation); me.registered = false;
		if
		:: me.standby = (_pid + 1) % N
		:: me.standby = (_pid + 2) % N
		fi;
#ifdef DATABASE
		if
		:: byDatabase[me.generation] = true
		:: skip
		fi;
#endif
		ask(REGISTER, witnessFor(me.generation, me.standby), me.generation) }
	:: d_step { me.owns && me.registered && me.request == NONE -> me.registered = false; ask(APPOINT, me.standby, me.generation) }
	:: d_step { me.owns && me.armed && me.request == NONE ->
		ask(COPY, me.standby, me.generation); me.requestStart = me.next + LEASE; me.requestEvents = me.events;
#ifndef NO_LEASE
		if
		:: me.limit == UNLIMITED -> me.limit = me.requestStart
		:: else
		fi
#endif
	}
	:: d_step { me.owns && me.armed && me.request == NONE -> ask(RESIGN, me.standby, me.generation) }
	:: d_step { me.owns && me.armed && me.request == NONE -> ask(EVICT, witnessFor(me.generation, me.standby), me.generation) }
	:: atomic { me.owns && me.request == NONE && me.generation <= GENERATIONS ->
		if
		:: me.armed -> g = me.standby
		:: !me.armed -> g = (_pid + 1) % N
		:: !me.armed -> g = (_pid + 2) % N
		fi;
		ask(HANDOVER, g, me.generation); me.requestStart = me.next; me.requestEvents = me.events;
		me.withinTerm = me.armed; stop(_pid); g = 0 }

	/* The standby. A grant can wait for any time before the standby acts on it. */
	:: d_step { me.hot && me.request == NONE -> ask(TAKEOVER, witnessFor(me.term, me.from), me.term) }
	:: d_step { me.request == GRANTED ->
		if
#ifdef NO_TERM_CHECK
		:: !me.owns ->
#else
		:: me.term == me.requestTerm ->
#endif
			activate(_pid, me.requestTerm + 1, me.start, me.copiedEvents)
		:: else
		fi;
		forgetRequest() }
	:: d_step { me.term != 0 -> endTerm(_pid) }  /* it gives up */
	:: d_step { me.term == 0 && me.ended != 0 -> me.ended = 0 }  /* its record expires */

	/* The network: the request is executed and answered, only executed, or lost. */
	:: d_step { me.request != NONE && me.request != GRANTED && me.to < N && me.waiting -> execute(); receiveReply() }
	:: d_step { me.request != NONE && me.request != GRANTED && me.to < N -> execute(); ok = false; forgetRequest() }
	:: d_step { me.request != NONE -> forgetRequest() }

#ifdef DATABASE
	:: atomic { me.request != NONE && me.request != GRANTED && me.to == N ->
		if
		:: g = 0
		:: copied -> g = 1
		fi;
		executeInDatabase(); g = 0;
		if
		:: me.waiting -> receiveReply()
		:: ok = false; forgetRequest()
		fi }
#ifdef NO_STAMP
	:: d_step { _pid == 0 && !copied -> copyDatabase(true) }
#else
	:: d_step { _pid == 0 && !copied -> copyDatabase(false) }
#endif
	:: d_step { _pid == 0 -> for (g : 0 .. GENERATIONS) { server[0].row[g] = ABSENT; server[1].row[g] = ABSENT }; g = 0 }  /* a sweep */
#endif

#ifdef RELAY
	:: d_step { relayed == NONE && (me.request == RESIGN || me.request == EVICT) && me.to < N ->
		relayed = me.request; relayFrom = _pid; relayTo = me.to; relayTerm = me.requestTerm; forgetRequest() }
	:: d_step { relayed == RESIGN && relayTo == _pid ->
		if
		:: me.term == relayTerm -> endTerm(_pid)
		:: else
		fi;
		relayAgreed = relayAgreed || me.ended == relayTerm }
	:: d_step { relayed == EVICT && relayTo == _pid && witnessOf[relayTerm] == _pid && (winner[relayTerm] == NOBODY || winner[relayTerm] == relayFrom) ->
		winner[relayTerm] = relayFrom; relayAgreed = true }
#ifdef NO_SINGLE_WITNESS
	:: d_step { relayed == EVICT -> relayAgreed = true }  /* the database grants in place of the node */
#endif
	:: d_step { relayAgreed && relayFrom == _pid && me.owns && me.armed && me.request == NONE && answerApplies ->
		me.armed = false; me.limit = UNLIMITED }
#endif

#ifdef SITE
	:: d_step { siteNode == NOBODY ->
		siteNode = _pid;
#ifdef NO_OWNER_HANDSHAKE
		siteHasOldKeys = me.owns; siteNext = me.next;
#endif
#ifdef NO_STANDBY_HANDSHAKE
		siteHasOldKeys = me.hot; siteNext = me.start;
#endif
		stop(_pid); endTerm(_pid) }
	/* Indices under new keys cannot collide with the old ones. */
	:: d_step { siteNode == _pid && siteHasOldKeys && sentPackets < PACKETS ->
		assert((usedIndices & (1 << siteNext)) == 0);
		usedIndices = usedIndices | (1 << siteNext); siteNext++; sentPackets++ }
#endif

	/* A restart. A request that is on its way can still be executed. */
	:: d_step { restarts < RESTARTS ->
		restarts++;
		stop(_pid); endTerm(_pid); me.ended = 0; me.waiting = false;
		if
		:: me.request == GRANTED -> forgetRequest()
		:: else
		fi;
		for (g : 0 .. GENERATIONS) {
			if
			:: witnessOf[g] == _pid -> witnessOf[g] = NOBODY; winner[g] = NOBODY
			:: else
			fi
		}
		g = 0 }
	od
}
