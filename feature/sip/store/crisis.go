package store

import "strings"

// CrisisNumber is the suicide and crisis line of the United States and Canada. It is not treated as an
// emergency number, whose calls alert the administrators and reveal a withheld caller ID.
const CrisisNumber = "988"

// FindCrisisTrunks returns the trunks for CrisisNumber, or nil if something else was dialed or the region
// has no such line.
func (s *Snapshot) FindCrisisTrunks(dialed string) []Trunk {
	if s.Policy.Region != "US" && s.Policy.Region != "CA" ||
		dialed != CrisisNumber && strings.TrimPrefix(dialed, s.Calling.OutsidePrefix) != CrisisNumber {
		return nil
	}
	if trunks := s.OutboundTrunks("+1" + CrisisNumber); len(trunks) > 0 {
		return trunks
	}
	return s.EmergencyTrunks()
}
