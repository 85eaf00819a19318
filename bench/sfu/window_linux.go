package sfu

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/target"
)

// Times of the measure.
const (
	grace     = time.Second // after it, for repairs to arrive
	lookEvery = time.Second // /proc counts in hundredths
)

// window is the measure itself.
func (r *run) window(ctx context.Context, result *Result, profile bool) (err error) {
	r.pool.Quiet(true)
	r.quiet.Store(r.load.idle)
	if err := r.pause(ctx, r.load.warmup); err != nil {
		return err
	}
	if err := r.aim(ctx); err != nil {
		return err
	}
	result.VideoBitrate, result.load = r.load.bitrate, r.load
	r.tell("measuring for %s", r.load.duration)
	for _, v := range r.present() {
		v.measure(true)
	}
	if profile {
		if err := r.server.Profile(); err != nil {
			return err
		}
	}
	countersBefore, err := r.readCounters(ctx)
	if err != nil {
		return err
	}
	loadBefore, err := proc.Of(0)
	if err != nil {
		return err
	}
	stolenBefore, err := proc.Stolen()
	if err != nil {
		return err
	}
	busyBefore, err := proc.Busy()
	if err != nil {
		return err
	}
	begin := time.Now()
	for _, l := range r.lines {
		if err := l.begin(begin, r.load.duration); err != nil {
			return err
		}
	}
	first := r.totals()
	if err := r.look(result, begin, first); err != nil {
		return err
	}
	last := first
	for left := r.load.duration; left > 0; left = r.load.duration - time.Since(begin) {
		if left >= 2*lookEvery {
			left = lookEvery // the last look is between one and two of them long
		}
		if err := r.pause(ctx, left); err != nil {
			return err
		}
		last = r.totals()
		if err := r.look(result, begin, last); err != nil {
			return err
		}
	}
	loadAfter, err := proc.Of(0)
	if err != nil {
		return err
	}
	stolenAfter, err := proc.Stolen()
	if err != nil {
		return err
	}
	busyAfter, err := proc.Busy()
	if err != nil {
		return err
	}
	if profile {
		if err := r.server.Profile(); err != nil {
			return err
		}
	}
	for _, v := range r.present() {
		v.measure(false)
	}
	countersAfter, err := r.readCounters(ctx)
	if err != nil {
		return err
	}
	result.compareCounters(countersBefore, countersAfter)
	repairTime := grace
	if !r.load.lines {
		repairTime /= 4 // there is no delay on the way
	}
	if err := r.pause(ctx, repairTime); err != nil { // media goes on, so that the last packets of the window can be repaired too
		return err
	}
	var lost uint64
	for i, v := range r.present() {
		missing := v.seat.Receiving().Lost(first.each[i].Highest, last.each[i].Highest)
		lost += missing
		if v.line != nil {
			v.line.lost = missing
		}
		if missing == 0 && r.load.whole(last.each[i].Packets-first.each[i].Packets, last.sent-first.sent, v.hears) {
			result.ReceiversWhole++
		}
		v.mu.Lock()
		result.latencies = append(result.latencies, v.latencies...)
		result.frames = append(result.frames, v.frames...)
		result.frameResidences = append(result.frameResidences, v.frameResidences...)
		result.stays = append(result.stays, v.stays...)
		result.sounds = append(result.sounds, v.sounds...)
		v.mu.Unlock()
		if n := v.seat.Receiving().Missed(); n > 0 {
			r.tell("receiver %d: %d datagrams arrived too fast to be decrypted", i+1, n)
		}
	}
	for _, l := range r.lines {
		result.Lines = append(result.Lines, l.result())
	}
	result.lines = r.lines
	result.fill(first, last, lost, loadAfter.CPU()-loadBefore.CPU(), busyAfter-busyBefore, stolenAfter-stolenBefore)
	if r.load.idle {
		return nil
	}
	result.LoadReachedRatio = float64(result.PacketsSent) / (r.load.rate() * result.DurationSeconds)
	if result.LoadReachedRatio < reached {
		r.tell("only %s of the requested load was achieved: the machine is overloaded", percent(result.LoadReachedRatio))
	}
	if result.Short() {
		r.tell("only %s of the packets sent were forwarded", percent(result.ForwardedRatio))
	}
	return nil
}

// Of the search for a load.
const (
	aimTries = 10
	aimLook  = 2 * time.Second
	aimNear  = 0.05
	aimLeast = 0.9 // of the load: with less, it is the generator that is at its end
)

// aim makes the pictures as large as it takes for the server to need that share of a core, or the generator all that it has.
func (r *run) aim(ctx context.Context) error {
	if r.load.aim == 0 {
		return nil
	}
	kept := r.load.bitrate // the last that the generator kept up with
	for range aimTries {
		from, err := target.ReadUsage(r.server)
		if err != nil {
			return err
		}
		begin, before := time.Now(), r.totals()
		if err := r.pause(ctx, aimLook); err != nil {
			return err
		}
		to, err := target.ReadUsage(r.server)
		if err != nil {
			return err
		}
		took := time.Since(begin).Seconds()
		share := (to.CPU() - from.CPU()).Seconds() / took
		// Receivers that fall behind make the server pause video, so the load is what arrives.
		reached := float64(r.totals().Packets-before.Packets) / float64(r.load.fan()) / took / r.load.rate()
		r.tell("at %.2f Mbit/s each: %s of a core, %s of the load", float64(r.load.bitrate)/1e6, percent(share), percent(reached))
		off := r.load.aim / max(share, 0.01)
		switch {
		case reached >= aimLeast && off > 1-aimNear && off < 1+aimNear:
			return nil
		case reached < aimLeast && off > 1-aimNear:
			r.load.bitrate = kept // more cannot be had: what is more than that only queues
			r.rate.Store(int64(kept))
			return r.pause(ctx, 3*aimLook) // for paused video to resume
		case reached >= aimLeast:
			kept = r.load.bitrate
		}
		r.load.bitrate = int(float64(r.load.bitrate) * min(1.5, max(0.5, off)))
		r.rate.Store(int64(r.load.bitrate))
		if err := r.pause(ctx, aimLook/2); err != nil {
			return err
		}
	}
	return nil
}

// look notes how the server fares.
func (r *run) look(result *Result, begin time.Time, t totals) error {
	m, err := r.moment(begin, t)
	result.timeline = append(result.timeline, m)
	return err
}

func (r *run) moment(begin time.Time, t totals) (moment, error) {
	u, err := target.ReadUsage(r.server)
	return moment{at: time.Since(begin), server: u, packets: t.Packets}, err
}

// watch notes how the server fares until the returned function is called, which returns what was noted.
func (r *run) watch(begin time.Time) (stop func() ([]moment, error)) {
	var list []moment
	var failed error
	end, done := make(chan struct{}), make(chan struct{})
	look := func() {
		if failed != nil {
			return
		}
		m, err := r.moment(begin, r.totals())
		list, failed = append(list, m), err
	}
	look()
	go func() { // awaited by stop
		defer close(done)
		tick := time.NewTicker(lookEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				look()
			case <-end:
				if len(list) > 0 && time.Since(begin)-list[len(list)-1].at > lookEvery/2 {
					look()
				}
				return
			}
		}
	}()
	return func() ([]moment, error) {
		close(end)
		<-done
		return list, failed
	}
}

// fill works the figures out.
func (result *Result) fill(first, last totals, lost uint64, load, busy, stolen time.Duration) {
	from, to := result.timeline[0], result.timeline[len(result.timeline)-1]
	took := (to.at - from.at).Seconds()
	packets := float64(last.Packets - first.Packets)
	cpu := to.server.CPU() - from.server.CPU()

	result.DurationSeconds = took
	result.PacketsSent = last.sent - first.sent
	result.PacketsForwarded = last.Packets - first.Packets
	result.ForwardedRatio = result.load.forwarded(result.PacketsForwarded, result.PacketsSent)
	result.PacketsForwardedPerSecond = packets / took
	result.BitsForwardedPerSecond = 8 * float64(last.Bytes-first.Bytes) / took
	result.ServerCPURatio = cpu.Seconds() / took
	result.LoadCPURatio = load.Seconds() / took
	result.OthersCPURatio = max(0, (busy-load-cpu).Seconds()/took-result.StandbyCPURatio)
	result.FinalRSS = to.server.RSS
	result.StolenCPURatio = stolen.Seconds() / took
	if packets > 0 {
		result.ServerCPUNSPerPacket = float64(cpu) / packets
		result.ServerUserNSPerPacket = float64(to.server.User-from.server.User) / packets
		result.ServerSystemNSPerPacket = float64(to.server.System-from.server.System) / packets
		result.LossRatio = float64(lost) / (packets + float64(lost))
	}
	result.PacketsLost = lost
	result.PacketsRepaired = last.Repaired - first.Repaired
	result.PacketsDuplicate = last.Duplicates - first.Duplicates
	result.FrameCompletionP50, result.FrameCompletionP99 = result.frames.At(0.5), result.frames.At(0.99)
	result.LatencySamples = len(result.latencies)
	result.LatencyP50, result.LatencyP99, result.LatencyMax = result.latencies.At(0.5), result.latencies.At(0.99), result.latencies.Max()
	for _, stays := range []quantile.Samples{result.stays, result.sounds, result.frameResidences} {
		for i := range stays {
			stays[i] = max(0, stays[i]-result.Loopback)
		}
	}
	result.StaySamples = len(result.stays)
	result.StayP50, result.StayP99 = result.stays.At(0.5), result.stays.At(0.99)
	result.FrameResidenceP99 = result.frameResidences.At(0.99)
	result.StaySoundP99 = result.sounds.At(0.99)
}
