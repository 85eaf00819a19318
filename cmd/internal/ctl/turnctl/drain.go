package turnctl

import (
	"bytes"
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
	Wait    bool          `xor:"action" help:"Return only when no allocation is left, and any floating address with a ready standby has moved."`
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
	var shown []byte
	for began := time.Now(); ; method = http.MethodGet {
		response, err := client.Do(method, "/admin/v1/turn/drain", nil)
		if err != nil {
			return err
		}
		var d admin.RelayDrain
		if err := json.Unmarshal(response, &d); err != nil {
			return fmt.Errorf("ctl: cannot decode the response: %w", err)
		}
		if isNew := !bytes.Equal(response, shown); isNew && c.JSON {
			_, err = c.Stdout.Write(response)
		} else if isNew {
			_, err = fmt.Fprintln(c.Stdout, describeDrain(d))
		}
		switch shown = response; {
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
	text := fmt.Sprintf("the relay is draining: allocations %d (over UDP %d; over TCP, TLS or DTLS %d)", d.Allocations, d.OverUDP, d.Allocations-d.OverUDP)
	for _, h := range d.Handovers {
		text += fmt.Sprintf("\n- %s has not moved, because %s: %s", h.Address, h.Delay.Found, h.Delay.Remedy)
		if h.Accepting {
			text += "\n  Until it moves, the relay accepts new clients there."
		} else {
			text += "\n  No standby is ready, so new clients are refused or redirected."
		}
		if h.Late > 0 {
			text += fmt.Sprintf(" Calls that began during the drain, and that the move will end: %d.", h.Late)
		}
	}
	return text
}
