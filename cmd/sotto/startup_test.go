package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/features"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A start that fails names the key and the remedy, and releases the data directory.
func TestServeSaysWhatIsInTheWay(t *testing.T) {
	tcp, udp := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t), must.Get(net.ListenPacket("udp", ":0"))(t)
	defer tcp.Close()
	defer udp.Close()
	const free, format = "127.0.0.1:0", "kms.domain = ''\nidentity.domain = ''\nserver = {listen = %q, admin_listen = %q}\nmedia.port = %d\n"
	for key, document := range map[string]string{
		"server.listen":       fmt.Sprintf(format, tcp.Addr(), free, 0),
		"server.admin_listen": fmt.Sprintf(format, free, tcp.Addr(), 0),
		"media.port":          fmt.Sprintf(format, free, free, udp.LocalAddr().(*net.UDPAddr).Port),
		"tls":                 fmt.Sprintf(format, free, free, 0) + "tls = {cert_file = '/nowhere/c', key_file = '/nowhere/k'}\n",
	} {
		file, dir := write(t, "sotto.toml", document), t.TempDir()
		err := location{Config: file, Data: dir}.RunServer(environment{Out: io.Discard, Err: io.Discard, Getenv: os.Getenv, UID: 1000}, func(opts daemon.Options) error {
			return appliance.Run(t.Context(), appliance.Options{Options: opts, Plugins: features.All{}})
		})
		if key == "tls" {
			if !errors.Is(err, os.ErrNotExist) {
				t.Errorf("%s: %v", key, err)
			}
		} else if !errors.Is(err, syscall.EADDRINUSE) || !strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), "sotto doctor") {
			t.Errorf("%s: %v", key, err)
		}
		lock, err := dirlock.Lock(dir)
		if err != nil {
			t.Fatalf("the data directory is still locked: %v", err)
		}
		must.Succeed(t, lock.Release())
	}
}
