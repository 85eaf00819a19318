package activity_test

import (
	"testing"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestSearchHidesPageViewsAndRoomIDs(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		log := activity.New(activity.Config{Store: e.Open(t, activity.Domain)})
		defer log.Close()
		const room = "abcde-fghij-klmno-pqrst-uvwxyz"
		for _, event := range []string{"list-nodes", "get-health", "get-streaming-token", "export-usage"} {
			log.Add(activity.Entry{Kind: activity.Admin, Event: event, Room: room, Object: "rec-" + room})
		}
		log.Add(activity.Entry{Kind: activity.Security, Event: "list-logs", Reason: "missing permission"})
		for q, want := range map[activity.Query]int{{}: 5, {HideReads: true}: 3, {Search: "GET-"}: 2, {Search: "permission"}: 1, {Search: "pqrst-u"}: 0, {Search: "_"}: 0} {
			if got := must.Get(log.Rows(t.Context(), q))(t); len(got) != want {
				t.Errorf("%+v: %d entries, want %d", q, len(got), want)
			}
		}
	})
}
