package store

import (
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
)

const (
	callersCopy = "emergency callers"
	// callbackWindow is how long after an emergency call a PSAP callback (RFC 7090) is expected.
	callbackWindow = 24 * time.Hour
)

// EmergencyCaller is the phone or user that has placed an emergency call.
type EmergencyCaller struct {
	Number, Name, User, Account string
	At                          time.Time
}

// EmergencyCallers has the last caller who used each callback number, also after a start without the database.
type EmergencyCallers struct {
	copies *localcopy.Dir
	saving sync.Mutex

	mu       sync.Mutex
	byNumber map[string]EmergencyCaller
}

func (e *EmergencyCallers) load(copies *localcopy.Dir) {
	e.copies = copies
	_, _ = copies.ReadAnyAge(callersCopy, &e.byNumber) // FindProblems reports damage
}

// Add records a caller in memory.
func (e *EmergencyCallers) Add(number string, caller EmergencyCaller) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byNumber == nil {
		e.byNumber = map[string]EmergencyCaller{}
	}
	maps.DeleteFunc(e.byNumber, func(_ string, c EmergencyCaller) bool { return time.Since(c.At) >= callbackWindow })
	e.byNumber[number] = caller
}

// Find returns the caller who expects a callback at a number.
func (e *EmergencyCallers) Find(number string) (EmergencyCaller, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	caller, ok := e.byNumber[number]
	return caller, ok && time.Since(caller.At) < callbackWindow
}

// Save writes the local copy. Add and Find do not wait for it.
func (e *EmergencyCallers) Save() error {
	e.saving.Lock()
	defer e.saving.Unlock()
	e.mu.Lock()
	callers := maps.Clone(e.byNumber)
	e.mu.Unlock()
	return e.copies.Write(callersCopy, time.Now(), callers)
}
