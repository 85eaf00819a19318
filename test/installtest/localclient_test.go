package installtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The web client in the released sotto-client is what its sources yield, in another directory, time
// zone and locale.
func TestWebBuildIsReproducible(t *testing.T) {
	archive := findArtifact(t, "client_linux_"+runtime.GOARCH+".zip", "unzip", "vite")
	dir := t.TempDir()
	run(t, "unzip", "-q", archive, "-d", dir)
	version := run(t, filepath.Join(dir, "sotto-client"), "--version")
	must.Succeed(t, contains(version, readRevision(t)))

	run(t, "git", "-C", checkout, "checkout-index", "--all", "--prefix", dir+"/source/")
	must.Succeed(t, os.RemoveAll(dir+"/source/web/dist"))
	run(t, "cp", "-a", checkout+"/web/node_modules/.", dir+"/source/web/node_modules") // in place of npm ci, which needs the network
	cmd := exec.Command("sh", "-ec", strings.Replace(readBlock(t, "use/sotto-client.md", "sha256sum"), "npm --prefix web ci", ":", 1))
	cmd.Dir, cmd.Env = dir+"/source", append(os.Environ(), "TZ=Asia/Tokyo", "LANG=tr_TR.UTF-8")
	words := strings.Fields(must.Get(tryRun(cmd))(t))
	must.Succeed(t, contains(version, "web client "+words[len(words)-2]))
}
