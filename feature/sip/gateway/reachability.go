package gateway

// isCutOff reports whether the calls suggest that their peers no longer reach this gateway: none has
// received RTP or RTCP for two thirds of the media timeout, and one that had media here is about to
// time out. A move ends the calls that cannot be resumed, so it waits that long. A call that has had
// no media on this gateway is no evidence, and so does not move back and forth.
func isCutOff(calls []*call) (cutOff bool) {
	for _, c := range calls {
		c.mu.Lock()
		media, answered := c.media, c.dialog != nil
		c.mu.Unlock()
		if !answered || c.party.gateway {
			continue
		}
		if !media.IsNearTimeout() {
			return false
		}
		cutOff = cutOff || !c.held.Load() && media.Stats().PacketsReceived > 0
	}
	return cutOff
}
