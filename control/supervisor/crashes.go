package supervisor

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// runRecord is the file by which the appliance learns that systemd keeps restarting a service. A
// service writes it when it starts and removes it when it stops without an error.
type runRecord struct {
	Boot      string      `json:"boot,omitempty"` // the kernel's boot ID
	StartedAt time.Time   `json:"started_at"`
	Crashes   run.Crashes `json:"crashes"` // before this start
	Failure   string      `json:"failure"` // the error that ended this run; empty after a panic or a kill
}

func runRecordFile(data, name string) string {
	return filepath.Join(datadir.Published(data, name), "run.json")
}

func readBootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // empty if it is unknown
	return strings.TrimSpace(string(id))
}

// readRunRecord ignores a record of an earlier boot, whose errors do not explain the present state.
func readRunRecord(file string) (r runRecord, ok bool) {
	text, err := atomicfile.Read(file, 64<<10)
	return r, err == nil && json.Unmarshal(text, &r) == nil && (r.Boot == "" || r.Boot == readBootID())
}

// RecordUnitStart writes the record of this run of a unit, and returns the function that completes
// it with the run's error message. Failures are ignored: the service must start on a full disk too.
func RecordUnitStart(data, name string) (recordEnd func(failure string)) {
	file := runRecordFile(data, name)
	record := runRecord{Boot: readBootID(), StartedAt: time.Now()}
	if last, ok := readRunRecord(file); ok {
		if last.Failure == "" {
			last.Failure = "the process ended abnormally"
		}
		record.Crashes = last.Crashes.Add(last.Failure, record.StartedAt.Sub(last.StartedAt).Abs())
	}
	write := func() {
		if text, err := json.Marshal(record); err == nil {
			_ = atomicfile.Put(file, text, 0o644)
		}
	}
	write()
	return func(failure string) {
		if record.Failure = failure; failure == "" {
			_ = os.Remove(file)
		} else {
			write()
		}
	}
}

// addUnitCrashes completes the state of a service that runs in a unit with its recent crashes.
func addUnitCrashes(state run.ChildState, data string) run.ChildState {
	if record, ok := readRunRecord(runRecordFile(data, state.Name)); ok && time.Since(record.StartedAt).Abs() < run.StableAfter {
		state.Since, state.Crashes = record.StartedAt, record.Crashes
	}
	return state
}
