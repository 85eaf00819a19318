package smoketest

import (
	"encoding/base32"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// keyPages is one page for the root key and one for the seal key.
const keyPages = 2

// The KMS has its root and seal keys in memfd_secret pages, and no copy of the seal key in memory that
// root can read: neither after it has created the key file, nor after it has read it (row AR1).
func TestKeysAreInSecretMemory(t *testing.T) {
	suite.RequireRoot(t) // the KMS is non-dumpable
	fd, err := unix.MemfdSecret(0)
	if err != nil {
		suite.Inapplicable(t, "the kernel has no memfd_secret: "+err.Error())
	}
	must.Succeed(t, unix.Close(fd))
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{TOML: baseTOML, Services: true})
	check := func(when string) {
		t.Helper()
		a.AwaitServices(t)
		kms := findService(t, a, "kms")
		if pages := countPages(t, kms, "/secretmem", "dd", "dc"); pages != keyPages {
			t.Errorf("%s: %d secret pages, want %d", when, pages, keyPages)
		}
		found := searchForSealKey(t, a, kms)
		if found["key"] || found["text"] {
			t.Errorf("%s: the seal key is in ordinary memory: %v", when, found)
		}
	}
	check("first start")
	expectText(t, readDoctor(t, a), "ok key memory the KMS has its root key in memfd_secret pages")
	must.Succeed(t, a.Shutdown(), a.Start(must.Context(t)))
	check("second start")
	appliancelab.RunKMS(t, a.DataDir, "rotate", "root")
	check("after a rotation")
}

// Sealing removes the root and seal keys from memory, and the content keys that the KMS has released.
func TestSealingErasesKeys(t *testing.T) {
	suite.RequireRoot(t)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{TOML: baseTOML, Services: true})
	a.AwaitServices(t)
	user, ctx, kms := a.SignUpAdministrator(t), must.Context(t), findService(t, a, "kms")
	defer user.Close()
	resource := must.Get(appliancelab.RetryUnavailable(ctx, func() (wire.Resource, error) {
		return user.Keys.CreateResource(ctx, wire.NewResource{Count: 1})
	}))(t)
	contentKey := secretscan.New(map[string][]byte{"key": must.Get(user.Keys.Key(ctx, resource.Current))(t).Material.Expose()})
	if !contentKey.SearchMemory(t, kms)["key"] {
		t.Fatal("the search does not find the content key in the unsealed KMS")
	}
	appliancelab.RunKMS(t, a.DataDir, "seal")
	if contentKey.SearchMemory(t, kms)["key"] {
		t.Error("the sealed KMS has the content key")
	}
	if pages := countPages(t, kms, "/secretmem") + countPages(t, kms, "", "lo"); pages != 0 {
		t.Errorf("the sealed KMS has %d pages for keys", pages)
	}
}

// Without memfd_secret, the keys are in pages that are locked and left out of core dumps and children.
func TestKeysFallBackToLockedMemory(t *testing.T) {
	suite.RequireRoot(t)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{TOML: baseTOML, Services: true, Wrapper: wrapWithoutSystemCall(t, unix.SYS_MEMFD_SECRET)})
	a.AwaitServices(t)
	kms := findService(t, a, "kms")
	if pages := countPages(t, kms, "", "lo", "dd", "wf"); pages != keyPages {
		t.Errorf("%d locked pages, want %d", pages, keyPages)
	}
	// Root can read such a page, which shows that the search of TestKeysAreInSecretMemory works.
	if found := searchForSealKey(t, a, kms); !found["key"] || found["text"] {
		t.Errorf("found %v of the seal key, want only its bytes", found)
	}
	expectText(t, readDoctor(t, a), "key memory the KMS has its root key in locked pages") // doctor itself has the call
}

// The helper of hardware modules is non-dumpable before it reads the PIN.
func TestModuleHelperIsNonDumpable(t *testing.T) {
	suite.Require(t, suite.Keys) // compiles another program
	suite.RequireRoot(t)
	pin := filepath.Join(lab.TempDir(t), "pin")
	must.Succeed(t, os.Chmod(filepath.Dir(pin), 0o755), unix.Mkfifo(pin, 0o600), os.Chown(pin, nobody, nobody))
	cmd := exec.Command(lab.CopyForEveryone(t, suite.Build(t, "../../cmd/sotto-hsm")), "--pin-file", pin)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	helper := lab.StartProcess(t, nil, cmd)
	defer helper.Kill()
	var writer *os.File
	must.Eventually(t, func() (err error) { // fails until the helper has opened the pipe
		writer, err = os.OpenFile(pin, os.O_WRONLY|unix.O_NONBLOCK, 0)
		return err
	})
	defer writer.Close()
	expectNonDumpable(t, "sotto-hsm", helper.PID())
}

// findService returns the ID of the latest process of a service.
func findService(t *testing.T, a *appliancelab.Appliance, name string) int {
	t.Helper()
	a.AwaitChild(t, name)
	starts := regexp.MustCompile(`msg="process started".* process=`+name+` pid=(\d+)`).FindAllStringSubmatch(a.Log(), -1)
	return must.Get(strconv.Atoi(starts[len(starts)-1][1]))(t)
}

var mappingStart = regexp.MustCompile(`(?m)^[0-9a-f]+-[0-9a-f]+ `)

// countPages returns the number of pages in the mappings that have a name and all the VmFlags of
// proc_pid_smaps(5).
func countPages(t *testing.T, pid int, name string, flags ...string) (pages int) {
	t.Helper()
	for _, mapping := range mappingStart.Split(readProcessFile(t, pid, "smaps"), -1)[1:] {
		present := strings.Fields(findField(mapping, "VmFlags:"))
		if strings.Contains(mapping, name) && !slices.ContainsFunc(flags, func(flag string) bool { return !slices.Contains(present, flag) }) {
			pages += must.Get(strconv.Atoi(strings.TrimSuffix(findField(mapping, "Size:"), " kB")))(t) << 10 / os.Getpagesize()
		}
	}
	return pages
}

// searchForSealKey reports whether a process has the bytes ("key") or the base32 ("text") of the seal key.
func searchForSealKey(t *testing.T, a *appliancelab.Appliance, pid int) map[string]bool {
	t.Helper()
	text := strings.Fields(string(must.Get(os.ReadFile(datadir.KMSSealKey(datadir.KMS(a.DataDir))))(t)))[1]
	key := must.Get(base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(strings.ToUpper(text)))(t)
	return secretscan.New(map[string][]byte{"key": key, "text": []byte(text)}).SearchMemory(t, pid)
}
