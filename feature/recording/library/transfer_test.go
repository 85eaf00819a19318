package library

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestTransferEndsLinks(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(time.Minute, record.Manifest{})
		id := a.record(2, time.Minute, record.Manifest{By: "p_ann"})
		a.work()
		host := must.Get(c.signer.Sign(token.Claims{Audience: token.Host, Room: "room", ID: "h_1", Expires: time.Now().Add(time.Hour)}))(t)
		listLinks := func(account string) (links []string) {
			for _, r := range post[listResponse](b, hostPath, account, fmt.Sprintf(`{"owned":true,"hostTokens":[%q]}`, host)).Recordings {
				links = append(links, r.ArchiveURL)
			}
			if account != "" {
				for _, entry := range post[entryList](b, accountPath, account, "{}").Entries {
					links = append(links, entry.ArchiveURL)
				}
			}
			return links
		}
		expectLinks := func(links []string, count, status int) {
			t.Helper()
			if len(links) != count {
				t.Fatalf("%d links, want %d", len(links), count)
			}
			for _, link := range links {
				b.send(http.MethodGet, link, "", "", status)
			}
		}
		earlier := append(listLinks("ann"), listLinks("")...)
		expectLinks(earlier, 2, http.StatusOK)

		must.Get(a.TransferAll(t.Context(), "ann", "ben"))(t)
		expectLinks(earlier, 2, http.StatusNotFound)
		expectLinks(append(listLinks("ann"), listLinks("")...), 0, 0)
		b.send(http.MethodPost, hostPath+"/"+id+"/video", "ann", fmt.Sprintf(`{"hostToken":%q}`, host), http.StatusNotFound)
		expectLinks(listLinks("ben"), 2, http.StatusOK)

		must.Get(a.TransferAll(t.Context(), "ben", "ann"))(t)
		expectLinks(listLinks("ann"), 2, http.StatusOK)
	})
}

func TestHostTokenOpensOnlyRecordingsWithoutOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		owned, unowned := a.record(1, time.Minute, record.Manifest{By: "p_ann"}), a.record(2, time.Minute, record.Manifest{})
		host := must.Get(c.signer.Sign(token.Claims{Audience: token.Host, Room: "room", ID: "h_1", Expires: time.Now().Add(time.Hour)}))(t)
		list := func(account string) []hostRecording {
			return post[listResponse](b, hostPath, account, fmt.Sprintf(`{"hostTokens":[%q]}`, host)).Recordings
		}
		early := list("") // before the catalog knows the owner
		a.work()
		for _, account := range []string{"", "ben", "application of ann"} {
			listed := list(account)
			if len(listed) != 1 || listed[0].ID != unowned {
				t.Fatalf("a host token lists for %q: %+v", account, listed)
			}
			b.send(http.MethodGet, listed[0].ArchiveURL, "", "", http.StatusOK)
			b.send(http.MethodPost, hostPath+"/"+owned+"/video", account, fmt.Sprintf(`{"hostToken":%q}`, host), http.StatusNotFound)
		}
		for _, r := range early {
			if r.ID == owned {
				b.send(http.MethodGet, r.ArchiveURL, "", "", http.StatusNotFound)
			}
		}
		if listed := list("ann"); len(listed) != 2 {
			t.Errorf("the owner lists %+v", listed)
		}
	})
}

// Backups name an archive after its files, and would copy the recording again.
func TestAnEarlierRecordingGetsNoOwnerFile(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, _ := newTestCluster(t, e, nil)
		file := filepath.Join(a.cfg.Directory, a.record(1, time.Minute, record.Manifest{By: "p_ann"}), ownerFile)
		a.work()
		must.Succeed(t, os.Remove(file))
		clear(a.inventory.registered) // as after a restart
		a.work()
		if _, err := os.Stat(file); !os.IsNotExist(err) {
			t.Errorf("the file was written again: %v", err)
		}
	})
}

func TestOwnerOutlivesARestore(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, before, _ := newTestCluster(t, e, nil)
		id := before.record(1, time.Minute, record.Manifest{By: "p_ann"})
		before.work()

		c, a, b := newTestCluster(t, e, nil)
		c.lostActivity = true
		must.Succeed(t, os.CopyFS(a.cfg.Directory, os.DirFS(before.cfg.Directory)))
		host := must.Get(c.signer.Sign(token.Claims{Audience: token.Host, Room: "room", ID: "h_1", Expires: time.Now().Add(time.Hour)}))(t)
		for range 2 { // before and after the catalog has it again
			if listed := post[listResponse](b, hostPath, "", fmt.Sprintf(`{"hostTokens":[%q]}`, host)).Recordings; len(listed) != 0 {
				t.Errorf("a host token lists %+v", listed)
			}
			a.work()
		}
		if listed := post[listResponse](b, hostPath, "ann", `{"owned":true}`).Recordings; len(listed) != 1 || listed[0].ID != id {
			t.Errorf("the owner lists %+v", listed)
		}
	})
}
