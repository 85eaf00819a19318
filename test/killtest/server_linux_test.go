package killtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func populate(t *testing.T, in *installation)    { in.populate(t) }
func checkServer(t *testing.T, in *installation) { in.checkServer(t) }

func startAndStop(t *testing.T, in *installation, tr *tracer) { in.serve(t, tr, nil) }

func startAndWrite(t *testing.T, in *installation, tr *tracer) { in.serve(t, tr, in.write) }

func TestFirstStart(t *testing.T) {
	t.Parallel()
	t.Run(relay, scenario{program: relay, shortPoints: 6, run: startAndWrite, recover: checkServer}.sweep)
	t.Run(edge, scenario{program: edge, shortPoints: 9, run: startAndWrite, recover: checkServer}.sweep)
	t.Run(full, scenario{program: full, shortPoints: 3, run: startAndWrite, recover: checkServer}.sweep)
}

// The run includes the shutdown, which moves the write-ahead log into the database.
func TestFirstWrite(t *testing.T) {
	t.Parallel()
	t.Run(edge, scenario{program: edge, shortPoints: 39, prepare: populate, run: startAndWrite, recover: checkServer}.sweep)
	t.Run(full, scenario{program: full, prepare: populate, run: startAndWrite, recover: checkServer}.sweep)
}

func (in *installation) extractData(t *testing.T, archive string) {
	must.Succeed(t, os.Mkdir(in.DataDir, 0o700))
	runTool(t, "tar", "xzf", archive, "--no-same-owner", "-C", in.DataDir)
}

func TestStartOnReleasedData(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"ce460697", "812db1cf"} { // the second needs many migrations
		t.Run(full+" "+release, scenario{program: full, run: startAndStop, recover: checkServer, prepare: func(t *testing.T, in *installation) {
			in.extractData(t, filepath.Join("../compat/testdata/releases", release, "data.tar.gz"))
			must.Succeed(t, in.Configure(fmt.Sprintf("sip = {enabled = true, listen = %q, tls_listen = '', first_port = 0, last_port = 0}", lab.ReserveAddress(t))))
			// From testdata/client of that package.
			in.email, in.password = "carol@example.org", "violet tractor umbrella 58 granite"
			in.messages = []string{"We cancelled the meetings", "attached"}
		}}.sweep)
	}
	// sotto-edge 1.2.0 wrote this directory for `ctl conferences open --encryption required`.
	t.Run(edge+" 04c89282", scenario{program: edge, run: startAndStop, recover: checkServer, prepare: func(t *testing.T, in *installation) {
		in.extractData(t, "testdata/edge-04c89282.tar.gz")
		in.rooms = strings.Fields(string(must.Get(os.ReadFile("testdata/edge-04c89282-rooms.txt"))(t)))
	}}.sweep)
}

// sotto-client stores the appliance's address and CA at its first start.
func TestFirstStartOfClient(t *testing.T) {
	var line []string
	serveClient := func(t *testing.T, _ *installation, tr *tracer) {
		tr.start(t, line...)
		must.WaitFor(t, "the address", func() bool { return tr.process.Exited() || strings.Contains(tr.process.Output(), "http://") })
		tr.stop()
		tr.wait(t)
	}
	scenario{
		program: edge, run: serveClient,
		prepare: func(t *testing.T, in *installation) {
			server := lab.Start(t, lab.Config{Binary: in.Binary, TOML: "media.kernel_fan_out = false"}).Nodes[0]
			_, port, _ := strings.Cut(lab.ReserveAddress(t), ":")
			line = []string{
				suite.Build(t, "github.com/sotto-edge/sotto/cmd/sotto-client"), server.URL, "--no-browser", "--proxy=direct", "--port", port,
				"--ca-file", tlscert.CertFile(datadir.TLS(server.DataDir)), "--config-dir", in.locate("client"),
			}
		},
		recover: func(t *testing.T, in *installation) { serveClient(t, in, &tracer{root: in.root}) },
	}.sweep(t)
}
