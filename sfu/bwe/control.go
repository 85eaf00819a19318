package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	backoff  = 0.85 // of what arrived while the queue stood
	growth   = 0.08 // per second, far from any known limit
	capacity = 0.2  // weight of a new sight of the limit

	quiet         = 25_000    // microseconds of queue that are no matter
	deep          = 150_000   // above this, beyond the threshold, media waits
	drained       = 100_000   // when so much is left of it media goes on: the lower layer drains the rest
	hopeless      = 3_000_000 // no buffer that another flow fills is deeper
	rivalPatience = 1500 * millisecond
	rivalLeaves   = 0.4        // of what we had: less, when all that was given up has been taken
	cutChain      = 4 * second // reductions closer than this are one
	provenMemory  = 2 * second
	leastShare    = 200_000 // bit/s that a flow may take beside others without proof
	smallFlow     = 600_000 // bit/s; a larger flow may be what fills a shared queue
	lateEnough    = 3000    // bytes
	leastSeen     = 0.18    // of what is sent: what a few packets say may be less, and is not believed before it is measured
	heldProof     = 300 * millisecond
	afterHold     = 2 * second        // since its begin, in which media is not sent faster than the path is thought to be
	pauseAtMost   = 350 * millisecond // of a hold, after which media goes on at the lower target
	heldAtMost    = 1500 * millisecond
	packetSize    = 1200        // bytes, of a large one
	moment        = 60_000      // microseconds that a busy receiver lets its socket wait
	settled       = 150_000     // microseconds after which a delay that has not moved is that of the path
	routeCalm     = 30 * second // in which there is no other one: on a path that others nearly fill, each pause leaves a queue that stays
	collapse      = 12          // by more a path does not become slower from one packet to the next
	blackout      = second      // without feedback, after which the target falls
	lossyShare    = 0.03        // of packets, above which feedback may be lost several times running
	lossyPatience = second      // and is waited for longer
)

// control is what the delay makes of the target.
type control struct {
	held    bool          // a deep queue drains
	silent  bool          // packets were missing at the last feedback that should have been in it
	routeAt mono.Time     // when the path was last taken for a longer one
	doubt   bool          // so that a queue may have begun, and media waits until the next one tells,
	doubtAt mono.Time     // if there is one: who is sent nothing has nothing to report
	stalled bool          // feedback is overdue
	since   mono.Time     // from when on it could have come; 0: not reckoned yet
	lossy   bool          // the path loses packets at random, and so feedback, too
	slow    time.Duration // delay of the last packet at the last feedback, if packets came slower than they left; microseconds

	heldAt    mono.Time
	seen      float64 // rate at which packets came when it began, by a few of them
	delivered float64 // and in the half second before
	pressed   span    // what was in that queue before

	low     time.Duration // queue at the last feedback, microseconds
	fall    float64       // how far it falls between two feedbacks of itself, in the mean
	over    bool          // it was above the threshold
	cutAt   mono.Time     // last reduction for delay
	cutRate float64
	chain   bool      // it was soon after another
	chainAt mono.Time // the first of them
	series  float64   // what arrived before the first of several reductions
	proven  float64   // the mean delivered rate, until another flow competes
	clearAt mono.Time // last without a queue
	limit   float64   // where the path was full last, 0: not known
	limitAt mono.Time

	rivalry bool          // the queue is somebody else's
	emptyAt mono.Time     // since when it is gone, while rivalry
	lostAt  mono.Time     // last reduction for a loss, while rivalry
	deepest time.Duration // while held

	grewAt mono.Time
	fallAt mono.Time // last reduction for silence

	overdue float64 // age of the packet in front that is normal when a feedback comes, microseconds
}

// response is how long it takes until a change is seen.
func (e *Estimator) response() time.Duration { return max(e.rtt, 10*millisecond) + e.interval }

// threshold is the queue that counts as one, in microseconds. Jitter that the least of several packets still has is allowed for.
func (e *Estimator) threshold() time.Duration {
	return quiet + time.Duration(e.spread())
}

// spread is how far delays lie apart without a queue, in microseconds.
func (e *Estimator) spread() float64 { return max(4*e.delay.jitter, 8*e.ctl.fall) }

// update moves the target after a feedback.
func (e *Estimator) update(now mono.Time) {
	c := &e.ctl
	low, newest := e.delay.low(), e.delay.newest()
	th := e.threshold()
	rising := low > c.low+2000
	// A queue of ours goes as slowly as it came; what goes at once was jitter that packets share.
	if now.Sub(c.cutAt) > second && !e.probe.shadows(now) && !c.rivalry {
		c.fall += (float64(min(max(c.low-low, 0), 60_000)) - c.fall) / 64
	}
	c.low = low
	wasOver := c.over
	c.over = low > th
	if e.rerouted(now, th) {
		return
	}

	if c.held {
		e.drain(now, newest, th)
		return
	}
	wasSilent, wasDoubt, wasSlow := c.silent, c.doubt, c.slow
	silent := e.silent(now) && !(c.rivalry && e.sent.rate(int64(now)/1000, 475_000) < max(2*e.floor, smallFlow))
	c.silent, c.slow = !wasSilent && silent, 0
	if c.doubt = !wasDoubt && silent && e.mayQueue(now); c.doubt {
		c.doubtAt = now
	}
	slower := newest > max(15_000, th/2) && e.slower(now, newest)
	if slower {
		c.slow = newest
	}
	// Packets come slower than they leave for the second time, and later than the first: no more is needed to be sure.
	sure := wasSilent || silent || wasSlow > 0 && newest > max(wasSlow+th/2, 2*th)
	if e.probe.shadows(now) && low < deep+th {
		return // the queue is that of a probe, which is judged on its own
	}
	e.judgeRival(now, low, th)
	switch {
	case c.rivalry:
		e.compete(now)
	case low > deep+th, slower && sure:
		e.hold(now)
	case c.over && wasOver && (rising || low > 2*th):
		e.cut(now, low)
	case !c.over && !e.underused(now):
		e.grow(now)
	default:
		c.grewAt = now
	}
}

// rerouted says that the delay is higher because the path is longer: it rose at once and has stayed there since, which no queue does. As
// long as that is not certain nothing is made of it; then what was taken for a queue is forgotten.
func (e *Estimator) rerouted(now mono.Time, th time.Duration) bool {
	c, s := &e.ctl, &e.delay.step
	if s.n < 2 || s.rise < th || !c.over || c.routeAt != 0 && now.Sub(c.routeAt) < routeCalm {
		return false
	}
	proven := e.target
	if mono.Time(int64(c.cutAt)/1000) > s.since {
		proven = max(proven, c.cutRate)
	}
	if e.sent.rate(int64(now)/1000, 300_000) > proven {
		return false // it may be the queue of what is sent beyond that, a slide or a key frame
	}
	if e.delay.lastSent.Sub(s.since) < settled {
		return !c.held
	}
	e.delay.settle()
	e.set(proven)
	c.held, c.doubt, c.silent, c.over, c.rivalry, c.low, c.slow = false, false, false, false, false, 0, 0
	c.routeAt, c.grewAt, c.clearAt = now, now, now
	e.rtt = 0 // the next feedback tells
	return true
}

// silent says whether packets that should have arrived before this feedback was made are not in it. Behind a queue that has just
// begun to grow fast, all that the path delivers still left before it: what is missing is the first sign of it. It may be no more
// than a feedback that took long, so that it only makes media wait for the next one.
func (e *Estimator) silent(now mono.Time) bool {
	return float64(e.inQueue(now)) > 12_000+2*e.ctl.overdue+4*e.delay.jitter
}

// mayQueue says whether a path that has become slower explains that a packet is missing: it would have carried but this one in all that
// time. Where that is next to nothing of what we send, there would have been others, and late ones; it is the receiver that has not
// looked at its socket for a moment.
func (e *Estimator) mayQueue(now mono.Time) bool {
	if e.flight.waiting < lateEnough {
		return false // a tail loss; pausing would also stop the packets that reveal it
	}
	late := float64(e.inQueue(now))
	return late > moment || late*e.sent.rate(int64(now)/1000, 300_000) < collapse*packetSize*8e6
}

// slower says whether the last packets came at a rate well below that of sending, and enough of ours is late by it: a mere burst of
// ours is faster, and who sends little learns little from one packet.
func (e *Estimator) slower(now mono.Time, newest time.Duration) bool {
	trail, sent := e.delay.trail(), e.sent.rate(int64(now)/1000, 300_000)
	if newest < moment && collapse*trail < sent {
		return false // one of the hosts has paused
	}
	return trail > 0 && trail < 0.75*sent && sent*float64(newest) > 8e6*lateEnough
}

// inQueue is how long the first packet that has not arrived is late, in microseconds.
func (e *Estimator) inQueue(now mono.Time) time.Duration {
	at, ok := e.flight.oldest(now)
	if !ok {
		return 0
	}
	return (now.Sub(at) - e.rtt) / 1000
}

// hold makes media wait until the queue has drained, and measures meanwhile what the path carries.
func (e *Estimator) hold(now mono.Time) {
	c := &e.ctl
	c.held, c.heldAt, c.pressed, c.deepest = true, now, span{}, 0
	c.silent = false
	e.review = holdReview{before: e.target, queue: e.delay.newest()}
	// What is seen at this moment may be one packet; the measure replaces it.
	seen := e.delay.trail()
	if seen == 0 {
		seen = e.acked.rate(e.clock, 150_000)
	}
	seen = max(seen, leastSeen*e.sent.rate(int64(now)/1000, 300_000))
	c.seen, c.delivered = seen, e.acked.rate(e.clock, 450_000)
	e.reduce(now, seen)
}

// slowed takes in that the path carries less since a moment: what came before is no measure of what a rival has taken. Who gives way to
// one does so for long.
func (e *Estimator) slowed(now mono.Time, rate float64) {
	if c := &e.ctl; now.Sub(c.chainAt) < 1500*millisecond {
		c.series = min(c.series, rate)
	}
}

// drain waits for the queue to go, and sets the target by what comes out of it.
func (e *Estimator) drain(now mono.Time, newest, th time.Duration) {
	c := &e.ctl
	if rate, ours := c.pressed.rate(); ours {
		c.limit, c.limitAt = rate, now
		e.slowed(now, rate)
		e.set(min(backoff*rate, max(e.target, c.cutRate)))
	}
	// Where only audio leaves, each packet should find less of a queue than the one before.
	if e.delay.at(0).sent > mono.Time(int64(c.heldAt.Add(heldProof))/1000) {
		if newest > c.deepest-50_000 && c.deepest < hopeless {
			e.meetRival(now)
			return
		}
	} else {
		c.deepest = max(c.deepest, newest)
	}
	if max(newest, e.inQueue(now), e.standing(now)) < max(th, drained) {
		if c.seen < rivalLeaves*c.series {
			e.slowed(now, c.seen) // no rival takes so much at once, nor has its queue gone so soon
		}
		rate, ours := c.pressed.rate()
		if !ours {
			rate = max(c.seen, c.delivered)
		}
		if newest < c.deepest-50_000 && e.target <= upMargin*e.floor {
			c.proven = rate / 2
			e.set(min(e.target, backoff*rate))
		}
		e.release(now)
	} else if e.flight.waiting == 0 || now.Sub(c.heldAt) > heldAtMost {
		e.release(now)
	}
}

// standing is how long what left before the hold and has not arrived takes to come out of the queue, in microseconds.
func (e *Estimator) standing(now mono.Time) time.Duration {
	return time.Duration(float64(e.flight.waitingSince(e.ctl.heldAt, now)) * backoff * 8e6 / e.target)
}

// release lets media leave again.
func (e *Estimator) release(now mono.Time) {
	c := &e.ctl
	c.held = false
	c.cutAt, c.grewAt = now, now
	e.delay.forget()
}

// await ends a doubt and a hold that no feedback ends: without sound nothing leaves meanwhile that there could be any on. It returns
// when to look again.
func (e *Estimator) await(now mono.Time) (next mono.Time) {
	c := &e.ctl
	next = never
	if c.doubt {
		if end := c.doubtAt.Add(e.response()).Add(e.interval); now >= end {
			c.doubt, c.silent = false, false
		} else {
			next = end
		}
	}
	if end := c.heldAt.Add(pauseAtMost); c.held && now < end {
		next = min(next, end)
	}
	if c.held {
		told := max(c.heldAt, e.feedbackAt).Add(e.response()).Add(e.interval).Add(1000 * e.delay.newest()) // when what is under way was told of
		if end := min(c.heldAt.Add(heldAtMost), told); now >= end {
			e.release(now)
		} else {
			next = min(next, end)
		}
	}
	return next
}

// foresee ends a hold when what was seen of our own queue says that it is gone by the time at which what leaves now gets there: the
// feedback that shows it is late by a queue and a round trip, in which the path would stand idle. It returns when to look again.
func (e *Estimator) foresee(now mono.Time) mono.Time {
	c := &e.ctl
	rate, ours := c.pressed.rate()
	if !c.held || !ours || c.chain {
		return never
	}
	sent := time.Duration(int64(e.delay.lastSent) * 1000)
	// When the newest packet that is known to have arrived was through, at the latest; and what has left since is behind it.
	empty := mono.Time(float64(e.flight.waiting) * 8e9 / rate).Add(sent + e.delay.newest()*1000 + e.rtt)
	if e.loss.lastAt > c.heldAt {
		empty = min(empty, c.heldAt.Add(c.deepest*1000).Add(e.rtt)) // it was full, and what found it so is not in it
	}
	at := empty.Add(-drained * 1000)
	if now < at {
		return at
	}
	e.release(now)
	return never
}

// cut goes below what the path carries, so that the queue drains.
func (e *Estimator) cut(now mono.Time, low time.Duration) {
	c := &e.ctl
	if now.Sub(c.cutAt) < e.response()+100*millisecond {
		return
	}
	acked := min(e.acked.rate(e.clock, 300_000), 1.1*e.sent.rate(int64(e.now)/1000, 475_000)+10_000)
	if c.limit == 0 || now.Sub(c.limitAt) > 30*second || acked < c.limit/2 || acked > 2*c.limit {
		c.limit = acked
	}
	c.limit += capacity * (acked - c.limit)
	c.limitAt = now
	e.reduce(now, acked)
}

// reduce goes below the rate at which packets came lately. If that is the rate at which they left, what we send is not what fills
// the queue, and says little of what we could: then it is a step down and no more.
func (e *Estimator) reduce(now mono.Time, seen float64) {
	c := &e.ctl
	c.chain = c.cutAt != 0 && now.Sub(c.cutAt) < cutChain
	if sent := e.sent.rate(int64(now)/1000, 475_000); c.chain && c.low < hopeless && !e.draining(now) && sent < rivalLeaves*c.series {
		e.meetRival(now) // all that was given up has been taken
		return
	}
	to := backoff * seen
	if seen > 0.9*e.sent.rate(int64(now)/1000, 300_000) {
		to = max(to, backoff*e.target)
	}
	if floor := upMargin * e.floor; floor <= 1.5*c.proven { // only a drained queue shows that the floor does not fit
		to = max(to, floor)
	}
	acked := e.acked.rate(e.clock, 300_000)
	if c.cutAt == 0 || now.Sub(c.cutAt) > 2*second {
		c.cutRate = e.target // what a better measure may bring back
	}
	if !c.chain {
		c.chainAt = now
		c.series = acked
	}
	c.cutAt, c.grewAt = now, now
	e.set(min(e.target, to))
	e.probe.overuse(now, e.target)
}

// judgeRival finds out whose queue it is: one that stands although we have sent less for a while is not ours.
func (e *Estimator) judgeRival(now mono.Time, low, th time.Duration) {
	c := &e.ctl
	if c.rivalry {
		if low >= quiet+time.Duration(4*e.delay.jitter) {
			c.emptyAt = now
		}
		// Our own queue, once the other has gone, is emptied by the first loss. One that is deeper than any that a rival
		// makes us share is no life either.
		if now.Sub(c.emptyAt) > 2*second || low > hopeless {
			c.rivalry = false
		}
		if acked := e.acked.rate(e.clock, 450_000); e.share.refuteRival(e.sent.rate(int64(now)/1000, 475_000), acked, now) {
			c.rivalry, c.clearAt, c.series, c.proven = false, now, acked, acked
			e.set(min(e.target, backoff*acked))
		}
		return
	}
	c.proven += (e.acked.rate(e.clock, 450_000) - c.proven) * float64(e.interval) / float64(provenMemory)
	if low < th {
		c.clearAt = now
		return
	}
	// A queue of ours that we have left alone for so long is gone.
	if now.Sub(c.clearAt) > rivalPatience && low < hopeless && e.sent.rate(int64(now)/1000, 475_000) < 0.75*c.series && !e.draining(now) {
		e.meetRival(now)
	}
}

// draining says that more of ours arrives than leaves: there is a queue of ours, and it is going.
func (e *Estimator) draining(now mono.Time) bool {
	return e.acked.rate(e.clock, 450_000) > 1.1*e.sent.rate(int64(now)/1000, 475_000)
}

// meetRival takes up again some of what was given up for a queue that is not ours.
func (e *Estimator) meetRival(now mono.Time) {
	c := &e.ctl
	c.held, c.rivalry = false, true
	c.emptyAt, c.lostAt, c.grewAt = now, now, now
	e.share = shareReview{since: now}
	c.doubt, c.silent = false, false
	e.set(max(e.target, min(0.6*c.series, 1.5*e.acked.rate(e.clock, 450_000)+100_000), e.findFloor(now)))
}

// findFloor returns the lowest target beside a competing flow. Heavy loss shows that even the floor does not fit.
func (e *Estimator) findFloor(now mono.Time) float64 {
	if e.loss.ratio(now) > maxInherent {
		return 0
	}
	return min(upMargin*e.floor, max(1.5*e.ctl.proven, leastShare))
}

// compete shares a queue with a flow that fills it: a little more each round trip, a quarter less for a loss, as such a flow does.
func (e *Estimator) compete(now mono.Time) {
	c := &e.ctl
	wait := max(e.rtt, 10*millisecond) + 1000*c.low
	if e.loss.recent(now) && now.Sub(c.lostAt) > wait {
		c.lostAt, c.grewAt = now, now
		e.set(max(0.75*min(e.target, 1.1*e.acked.rate(e.clock, 450_000)), e.findFloor(now)))
		return
	}
	// While nobody fills the queue it may have been us: slowly, and then not at all, until it is clear.
	if empty := now.Sub(c.emptyAt); empty > second {
		c.grewAt = now
		return
	} else if empty > 0 {
		wait = max(wait, 150*millisecond)
	}
	// The next layer may be more than half as much again, and there are no probes in somebody else's queue.
	to := e.target + e.packetPer(wait)*e.since(now)
	e.set(max(e.target, min(to, e.probe.want), e.findFloor(now)))
	e.raise(to)
}

// grow adds to the target while it is used and the path shows no queue.
func (e *Estimator) grow(now mono.Time) {
	c := &e.ctl
	dt := e.since(now)
	if c.limit != 0 && now.Sub(c.limitAt) < 30*second && e.target > 0.7*c.limit && e.target < 1.2*c.limit {
		e.raise(e.target + e.packetPer(e.response()+50*millisecond)*dt)
		return
	}
	e.raise(e.target * (1 + growth*dt))
}

// since is the time to grow for, in seconds.
func (e *Estimator) since(now mono.Time) float64 {
	dt := min(now.Sub(e.ctl.grewAt), 250*millisecond)
	e.ctl.grewAt = now
	return float64(dt) / float64(second)
}

// packetPer is the rise in bit/s per second that adds one packet in each round of t.
func (e *Estimator) packetPer(t time.Duration) float64 {
	s := float64(t) / float64(second)
	return 8 * packetSize / s / s
}

// raise lifts the target no further than half beyond what has arrived.
func (e *Estimator) raise(to float64) {
	limit := 1.5*min(e.acked.rate(e.clock, 450_000), e.sent.rate(int64(e.now)/1000, 475_000)) + 10_000
	if to = min(to, limit); to > e.target {
		e.set(to)
	}
}

// underused says that less is sent than could be: nothing is learned about the target then.
func (e *Estimator) underused(now mono.Time) bool {
	return e.sent.rate(int64(now)/1000, 475_000) < 0.85*e.target
}

// watch acts on feedback that does not come.
func (e *Estimator) watch(now mono.Time) (next mono.Time) {
	c := &e.ctl
	c.stalled = false
	if e.feedbacks == 0 {
		return never
	}
	at, ok := e.flight.oldest(now)
	if !ok {
		return never
	}
	limit := e.rtt + 3*e.interval + 150*millisecond + time.Duration(8000*e.delay.jitter)
	if c.lossy {
		limit += lossyPatience
	}
	if c.since == 0 {
		c.since = max(at, e.feedbackAt) // once: the record of what is under way does not go back for ever
	}
	since := c.since
	if now.Sub(since) < limit {
		return since.Add(limit)
	}
	c.stalled = true
	if e.flight.last(now) <= c.fallAt {
		return never // nothing was sent since, so that nothing new can be told
	}
	if now.Sub(since) > blackout && now.Sub(c.fallAt) > blackout {
		c.fallAt = now
		e.set(0.7 * e.target)
	}
	return now.Add(200 * millisecond)
}

// span measures how fast some packets left and came.
type span struct {
	sent, last mono.Time // when the first and the last left, microseconds
	came, till mono.Time // and came
	bytes      int       // behind the first
	some       bool
}

func (s *span) add(sent, arrival mono.Time, size int) {
	if !s.some {
		*s = span{sent: sent, last: sent, came: arrival, till: arrival, some: true}
		return
	}
	s.last, s.till, s.bytes = max(s.last, sent), max(s.till, arrival), s.bytes+size
}

// rate is how fast they came, in bit/s; ours says that it is slower than they left, so that it is all that the path has for us.
func (s *span) rate() (rate float64, ours bool) {
	took := s.till.Sub(s.came)
	if took < 60_000 || s.bytes < 2000 {
		return 0, false
	}
	return float64(s.bytes) * 8e6 / float64(took), 10*took > 11*s.last.Sub(s.sent)
}
