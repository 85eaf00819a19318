package turnctl

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

const drainPollInterval = 500 * time.Millisecond

type turnDrain struct {
	Wait    bool          `xor:"action" help:"Return only when no allocation is left."`
	Cancel  bool          `xor:"action" help:"Accept allocations again."`
	Timeout time.Duration `help:"Fail if --wait takes longer than this; the drain itself goes on. 0 means no limit." default:"0"`
}

// Run starts or cancels the drain, and prints its progress.
func (v turnDrain) Run(c *ctl.Client) error {
	if v.Timeout != 0 && !v.Wait {
		return errors.New("ctl: --timeout needs --wait")
	}
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	method := http.MethodPut
	if v.Cancel {
		method = http.MethodDelete
	}
	var shown admin.RelayDrain
	for began := time.Now(); ; method = http.MethodGet {
		response, err := client.Do(method, "/admin/v1/turn/drain", nil)
		if err != nil {
			return err
		}
		var d admin.RelayDrain
		if err := json.Unmarshal(response, &d); err != nil {
			return fmt.Errorf("ctl: cannot decode the response: %w", err)
		}
		if isNew := method != http.MethodGet || d != shown; isNew && c.JSON {
			_, err = c.Stdout.Write(response)
		} else if isNew {
			_, err = fmt.Fprintln(c.Stdout, describeDrain(d))
		}
		switch shown = d; {
		case err != nil || d.Done || !v.Wait:
			return err
		case !d.Draining:
			return errors.New("ctl: the drain was cancelled, or the server has restarted")
		case v.Timeout != 0 && time.Since(began) > v.Timeout:
			return fmt.Errorf("ctl: the relay is not empty after %s; it keeps draining", v.Timeout)
		}
		time.Sleep(drainPollInterval)
	}
}

func describeDrain(d admin.RelayDrain) string {
	switch {
	case !d.Draining:
		return "the relay accepts allocations"
	case d.Done:
		return "the relay is empty and can be stopped"
	}
	return fmt.Sprintf("the relay is draining: allocations %d (over UDP %d; over TCP, TLS or DTLS %d)", d.Allocations, d.OverUDP, d.Allocations-d.OverUDP)
}
