package removal

import (
	"fmt"
	"testing"
	"time"
)

func TestALinkOfRelease130KeepsItsStanding(t *testing.T) {
	var l List
	l.Add(Record{"vl_before", Stayed, 1000})
	l.Restrict(Lock, Restriction{Epoch: 1, AtMs: 2000})
	l.Add(Record{"vl_after", Stayed, 3000})
	if l.WasCreatedInLock("vl_before", true) || l.WasCreatedInLock("vl_unknown", true) {
		t.Error("a link from before the lock passes it")
	}
	if !l.WasCreatedInLock("vl_after", true) {
		t.Error("a link from during the lock does not pass it")
	}
	if l.WasCreatedInLock("vl_after", false) {
		t.Error("a link that may be from after the lock passes the next one")
	}
}

func TestALargeMeetingDoesNotDisplaceTheRecordsOfALink(t *testing.T) {
	var l List
	now := time.Now()
	for _, r := range l.ListCreationRecords("vl_a", now.UnixMilli()-1, true) {
		l.Add(r)
	}
	for i := range maxStayed + 1 {
		l.Add(Record{StayedKey(fmt.Sprint(i)), Stayed, now.UnixMilli()})
	}
	if l = Parse(l.Format(now), now); !l.FindLink("vl_a").IsKnown || !l.WasCreatedInLock("vl_a", false) {
		t.Errorf("the link is %+v", l.FindLink("vl_a"))
	}
}
