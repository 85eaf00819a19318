//go:build linux

package phonetest

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// AD4: an answered call is counted when it ends.
func TestCallInUsageReport(t *testing.T) {
	suite.Require(t, suite.SIP)
	t.Parallel()
	a := startAppliance(t, "")
	siptest.StartPhone(t, siptest.PhoneConfig{}).Call(t, a.NewMeeting(t).URI)
	awaitLiveCall(t, a, "meeting")
	var live struct{ Calls []store.LiveCall }
	a.CallAdmin(t, http.MethodGet, "sip/calls", nil, &live)
	a.CallAdmin(t, http.MethodDelete, "sip/calls/"+live.Calls[0].ID, nil, nil)
	must.WaitFor(t, "the call in the usage report", func() bool {
		var report adminops.UsageReport
		a.CallAdmin(t, http.MethodGet, "reports/usage", nil, &report)
		return report.Total.Calls == 1 && report.Total.CallMinutes > 0 && report.Total.Participants == 1
	})
}
