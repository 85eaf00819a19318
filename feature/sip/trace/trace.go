// Package trace keeps a gateway's recent SIP messages in memory, grouped by Call-ID.
//
// Pass each message to [Recorder.Record], and read them with [Recorder.Find]. The appliance can read the
// result, so it has no key, digest, keypad digit or meeting code, and none of the tags and branches with
// which a third party could take over a call.
package trace

import (
	"cmp"
	"container/list"
	"crypto/rand"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	maxAge = 24 * time.Hour
	// A trace keeps its first keptMessages messages, and the latest up to maxMessages in all.
	keptMessages = 20
	maxMessages  = 60
	// The memory of an entry and of a message beside their texts.
	entryBytes   = 768
	messageBytes = 256
)

// A class of traces has its own memory, so that neither a scanner nor keepalives displace calls.
type class int

const (
	classUnverified class = iota // from sources that are not trunks, until a 2xx response
	classCalls
	classRegistrations
	classKeepalives
)

var budgets = [...]int{classUnverified: 3 << 20, classCalls: 10 << 20, classRegistrations: 2 << 20, classKeepalives: 1 << 20}

// Trace is the messages with one Call-ID on one gateway.
type Trace struct {
	CallID    string    `json:"callId" doc:"SIP Call-ID."`
	Call      string    `json:"call,omitempty" doc:"ID of the call and its CDR."`
	Gateway   string    `json:"gateway"`
	Direction string    `json:"direction" enum:"inbound,outbound"`
	Method    string    `json:"method" doc:"Method of the first request."`
	From      string    `json:"from"`
	To        string    `json:"to"`
	Peer      string    `json:"peer" doc:"IP address and port."`
	StartedAt time.Time `json:"startedAt"`
	UpdatedAt time.Time `json:"updatedAt"`
	Status    int       `json:"status" doc:"Final status of the call's setup or of the latest request with this method; 0 without one."`
	Reason    string    `json:"reason,omitempty" doc:"Reason phrase and explanation of that response."`
	Omitted   int       `json:"omitted,omitempty" doc:"Messages dropped after the twentieth."`
	Messages  []Message `json:"messages,omitempty" doc:"Only if the request names a call."`
}

// Message is a SIP message with its secrets masked.
type Message struct {
	Time      time.Time `json:"time"`
	Sent      bool      `json:"sent" doc:"The gateway sent the message."`
	Transport string    `json:"transport"`
	Peer      string    `json:"peer"`
	Repeats   int       `json:"repeats,omitempty" doc:"Retransmissions."`
	Fault     string    `json:"fault,omitempty" doc:"Why the message is malformed."`
	Text      string    `json:"text"`
}

// Event describes the transmission of a message.
type Event struct {
	Sent      bool
	Trusted   bool // the peer is a trunk
	Transport string
	Peer      netip.AddrPort
	Fault     string
}

// Query selects traces.
type Query struct {
	ID     string `query:"id" maxLength:"256" doc:"A SIP Call-ID or the ID of a call. The result then includes the messages."`
	Method string `query:"method" maxLength:"16" doc:"Method of the first request. Default: all but OPTIONS."`
	Search string `query:"search" maxLength:"256" doc:"Text in from, to, peer or callId."`
	Failed bool   `query:"failed" doc:"Only traces without a 2xx response."`
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
}

// DefaultLimit is the default of Query.Limit.
const DefaultLimit = 100

// Recorder holds the traces. It is safe for concurrent use, and a nil Recorder records nothing.
type Recorder struct {
	// IsPrefixedCode, if it is set before the first use, recognizes a meeting code after a dialing prefix.
	IsPrefixedCode func(dialed string) bool

	key []byte // of the pseudonyms

	mu      sync.Mutex
	entries map[string]*entry
	recent  [len(budgets)]list.List // of *entry, least recently updated first
	used    [len(budgets)]int
}

// entry is a trace whose headers are not masked yet: few traces are ever read.
type entry struct {
	summary  Trace
	party    string // see masker
	messages []storedMessage
	class    class
	element  *list.Element
	size     int
}

type storedMessage struct {
	Event
	time       time.Time
	head, body string // the body is masked, so that keys do not outlive their call
	repeats    int
}

// NewRecorder returns an empty Recorder.
func NewRecorder() *Recorder {
	return &Recorder{key: []byte(rand.Text()), entries: map[string]*entry{}}
}

// clip returns a printable copy of bounded length, which does not keep the message alive.
func clip(text string) string { return fmt.Sprintf("%.128s", sipmsg.Printable(text)) }

// Record adds a message, which may be malformed. It does not retain m.
func (r *Recorder) Record(event Event, m *sipmsg.Message) {
	if r == nil || m.Method == "" && m.CallID == "" {
		return
	}
	stored := storedMessage{Event: event, time: time.Now(), head: formatHead(m), body: maskBody(m)}
	r.update(cmp.Or(m.CallID, "none@"+event.Peer.Addr().String()), func(e *entry) {
		if e.addMessage(stored) {
			e.summarize(stored, m)
		}
	})
}

// Label notes the call to which a Call-ID belongs.
func (r *Recorder) Label(callID, call string) {
	if r != nil {
		r.update(callID, func(e *entry) { e.summary.Call = call })
	}
}

func (r *Recorder) update(callID string, change func(*entry)) {
	callID = clip(callID)
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[callID]
	if e == nil {
		e = &entry{summary: Trace{CallID: callID}}
	} else {
		r.removeEntry(e)
	}
	change(e)
	e.summary.UpdatedAt, e.size = time.Now().UTC(), entryBytes
	for _, m := range e.messages {
		e.size += messageBytes + len(m.head) + len(m.body)
	}
	r.entries[e.summary.CallID], e.element = e, r.recent[e.class].PushBack(e)
	r.used[e.class] += e.size
	r.evictEntries(e.summary.UpdatedAt)
}

func (r *Recorder) removeEntry(e *entry) {
	delete(r.entries, e.summary.CallID)
	r.recent[e.class].Remove(e.element)
	r.used[e.class] -= e.size
}

func (r *Recorder) evictEntries(now time.Time) {
	for c, budget := range budgets {
		for r.recent[c].Len() > 0 {
			oldest := r.recent[c].Front().Value.(*entry)
			if r.used[c] <= budget && now.Sub(oldest.summary.UpdatedAt) < maxAge {
				break
			}
			r.removeEntry(oldest)
		}
	}
}

// addMessage reports false for a retransmission.
func (e *entry) addMessage(m storedMessage) bool {
	for i := range e.messages {
		if known := &e.messages[i]; known.Event == m.Event && known.head == m.head {
			known.repeats++
			return false
		}
	}
	if len(e.messages) == maxMessages {
		e.messages = slices.Delete(e.messages, keptMessages, keptMessages+1)
		e.summary.Omitted++
	}
	e.messages = append(e.messages, m)
	return true
}

func (e *entry) summarize(stored storedMessage, m *sipmsg.Message) {
	s := &e.summary
	if len(e.messages) == 1 {
		s.Method, s.StartedAt, s.Direction = clip(m.Method), stored.time.UTC(), "inbound"
		s.From, s.To = clip(cmp.Or(m.From.URI.User(), m.From.URI.Host)), clip(cmp.Or(m.To.URI.User(), m.To.URI.Host))
		if stored.Sent == (m.Status == 0) {
			s.Direction = "outbound"
		}
		e.party = findParty(m, s.Direction == "outbound")
	}
	if answered := s.Method == "INVITE" && s.Status/100 == 2; m.Method == s.Method && !answered && m.Status/100 != 1 {
		s.Peer, s.Status, s.Reason = stored.Peer.String(), m.Status, explainResponse(m)
	}
	switch verified := stored.Trusted || stored.Sent && m.Status < 300 && m.Status/100 != 1; {
	case s.Method == "OPTIONS":
		e.class = classKeepalives
	case verified && s.Method == "REGISTER":
		e.class = classRegistrations
	case verified && m.Method != "CANCEL" && m.Method != "OPTIONS":
		e.class = classCalls
	}
}

// explainResponse returns the reason phrase with the text of the Reason or Warning header.
func explainResponse(m *sipmsg.Message) string {
	if m.Status >= 300 {
		if _, text, found := strings.Cut(m.Get("Reason")+m.Get("Warning"), `"`); found {
			text, _, _ = strings.Cut(strings.ReplaceAll(text, `\"`, "'"), `"`)
			return clip(m.Phrase + ": " + text)
		}
	}
	return clip(m.Phrase)
}

// Find returns the matching traces, the most recently updated first.
func (r *Recorder) Find(q Query) []Trace {
	found := r.copyEntries(q)
	slices.SortFunc(found, func(a, b entry) int { return CompareRecency(a.summary, b.summary) })
	traces := []Trace{}
	for _, e := range found {
		t, mask := e.summary, masker{r.key, e.party, r.IsPrefixedCode}
		t.From, t.To, t.Reason = mask.maskText(t.From), mask.maskText(t.To), mask.maskText(t.Reason)
		// A search in the unmasked text would reveal it digit by digit.
		if !strings.Contains(strings.ToLower(t.From+"\n"+t.To+"\n"+t.Peer+"\n"+t.CallID), strings.ToLower(q.Search)) {
			continue
		}
		for _, m := range e.messages {
			t.Messages = append(t.Messages, Message{
				Time: m.time.UTC(), Sent: m.Sent, Transport: m.Transport, Peer: m.Peer.String(), Repeats: m.repeats, Fault: m.Fault,
				Text: strings.TrimSpace(mask.maskHead(m.head) + "\n" + m.body),
			})
		}
		if traces = append(traces, t); len(traces) == cmp.Or(q.Limit, DefaultLimit) {
			break
		}
	}
	return traces
}

// CompareRecency orders traces as Find does.
func CompareRecency(a, b Trace) int { return b.UpdatedAt.Compare(a.UpdatedAt) }

func (r *Recorder) copyEntries(q Query) (found []entry) {
	id := clip(q.ID)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.evictEntries(time.Now())
	for _, e := range r.entries {
		switch s := &e.summary; {
		case len(e.messages) == 0, q.Failed && s.Status/100 == 2, q.Method != "" && !strings.EqualFold(q.Method, s.Method):
		case id != "" && (id == s.CallID || id == s.Call):
			found = append(found, entry{summary: *s, party: e.party, messages: slices.Clone(e.messages)})
		case id == "" && (q.Method != "" || s.Method != "OPTIONS"):
			found = append(found, entry{summary: *s, party: e.party})
		}
	}
	return found
}
