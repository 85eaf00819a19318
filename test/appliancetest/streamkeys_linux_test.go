package appliancetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func createStreamKey(t *testing.T, a *appliancelab.Appliance, room string) (key adminops.CreatedStreamKey) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(a.ExpectCtl(t, 0, "", "--json", "stream-keys", "create", encoderName, "--room="+room)), &key))
	return key
}

func TestStreamKeyOnlyPublishes(t *testing.T) {
	t.Parallel()
	a, web := appliancelab.Start(t, lab.Config{}), appliancelab.NewClient(nil)
	post := func(want int, url, bearer, mediaType, body string) string {
		t.Helper()
		status, text := web.Send(t, http.MethodPost, url, body, "Authorization", "Bearer "+bearer, "Content-Type", mediaType)
		if status != want {
			t.Errorf("POST %s: got %d, want %d: %s", url, status, want, text)
		}
		return text
	}
	offer := func(want int, url, bearer string) string {
		t.Helper()
		file := "own-credentials.sdp"
		if strings.Contains(url, "/whep/") {
			file = "whep-vp8-only.sdp"
		}
		return post(want, url, bearer, "application/sdp", string(must.Get(os.ReadFile("../../signaling/whip/testdata/"+file))(t)))
	}
	key, other := createStreamKey(t, a, ""), createStreamKey(t, a, "")
	answer := offer(http.StatusCreated, key.WHIPURL, key.Key)
	var m wire.Meeting
	must.Succeed(t, json.Unmarshal([]byte(a.ExpectCtl(t, 0, encoderName, "--json", "conferences", "get", key.Room)), &m))
	if strings.Contains(fmt.Sprint(key, key.Viewer, answer), m.Room) {
		t.Error("the encoder learns the room ID, with which it could join")
	}
	offer(http.StatusUnauthorized, other.WHIPURL, key.Key)
	offer(http.StatusUnauthorized, key.Viewer.URL, key.Key)
	offer(http.StatusNotFound, key.WHIPURL, key.Viewer.Token)
	post(http.StatusUnauthorized, a.URL+"/api/v1/meetings", key.Key, "application/json", "{}")
	post(http.StatusNotFound, a.URL+"/api/v1/meetings/"+key.Room+"/token", key.Key, "application/json", "{}")

	a.ExpectCtl(t, 0, "", "conferences", "reset-links", key.Room)
	offer(http.StatusUnauthorized, key.WHIPURL, key.Key)
	renewed := createStreamKey(t, a, key.Room)
	offer(http.StatusCreated, key.WHIPURL, renewed.Key)
	a.ExpectCtl(t, 0, "", "conferences", "close", other.Room)
	if list := a.ExpectCtl(t, 0, renewed.ID, "stream-keys", "list"); strings.Contains(list, key.ID) || strings.Contains(list, other.ID) {
		t.Errorf("the list has keys that have ended:\n%s", list)
	}

	application := strings.TrimSpace(a.ExpectCtl(t, 0, "", "application-keys", "create", "shop"))
	must.Succeed(t, json.Unmarshal([]byte(post(http.StatusCreated, a.URL+"/api/v1/meetings", application, "application/json", "{}")), &m))
	for room, refusal := range map[string]string{other.Room: "is closed", "unknown": "does not exist", m.Room: "application"} {
		a.ExpectCtl(t, 1, refusal, "stream-keys", "create", encoderName, "--room", room)
	}
	a.ExpectCtl(t, 1, "no visible characters", "stream-keys", "create", " ")
	a.ExpectCtl(t, 1, "not the key itself", "stream-keys", "revoke", renewed.Key)
	a.ExpectCtl(t, 0, "/watch/"+key.Room+"#", "whip", "token", key.Room, "--watch")
}
