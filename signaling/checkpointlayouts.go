package signaling

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/chat"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/internal/poll"
)

// layout is the encoding of a checkpointField. All those in this file are released, and cannot change.
// A new field uses asFlag, asText or omitZero(asJSON), so that only the meetings that use it have it.
type layout[T any] struct {
	write func(fieldSlot, *T)
	read  func(fieldSlot, *T) bool // false if the value is missing or malformed
}

// newLayout returns a layout that takes one slot. format reports whether there is anything to write.
func newLayout[T any](format func(*T) (string, bool), parse func(string, *T) bool) layout[T] {
	return layout[T]{func(s fieldSlot, v *T) {
		if text, ok := format(v); ok {
			s.set(text)
		}
	}, func(s fieldSlot, v *T) bool {
		text, ok := s.get()
		return ok && parse(text, v)
	}}
}

// newValueLayout is newLayout for a value that is always written, and is replaced as a whole.
func newValueLayout[T any](format func(T) string, parse func(string) (T, error)) layout[T] {
	return newLayout(func(v *T) (string, bool) { return format(*v), true }, func(text string, v *T) bool {
		parsed, err := parse(text)
		if err == nil {
			*v = parsed
		}
		return err == nil
	})
}

func omitZero[T comparable](l layout[T]) layout[T] {
	return layout[T]{func(s fieldSlot, v *T) {
		if *v != *new(T) {
			l.write(s, v)
		}
	}, l.read}
}

func omitEmpty[T any](l layout[[]T]) layout[[]T] {
	return layout[[]T]{func(s fieldSlot, v *[]T) {
		if len(*v) > 0 {
			l.write(s, v)
		}
	}, l.read}
}

func acceptAll[T any](parse func(string) T) func(string) (T, error) {
	return func(text string) (T, error) { return parse(text), nil }
}

// asJSON has only exported fields, and is for types whose encoding cannot fail.
func asJSON[T any]() layout[T] {
	return newValueLayout(func(v T) string {
		text, _ := json.Marshal(v)
		return string(text)
	}, func(text string) (v T, err error) {
		err = json.Unmarshal([]byte(text), &v)
		return v, err
	})
}

func asText[T ~string]() layout[T] {
	return omitZero(newValueLayout(func(v T) string { return string(v) }, func(text string) (T, error) { return T(text), nil }))
}

// newFlagLayout writes the text for true, and nothing for false.
func newFlagLayout(text string) layout[bool] {
	return omitZero(newValueLayout(func(bool) string { return text }, func(string) (bool, error) { return true, nil }))
}

// newOptionalLayout writes a text, even an empty one, if its flag is set.
func newOptionalLayout[T any](locate func(*T) (*string, *bool)) layout[T] {
	return newLayout(func(v *T) (string, bool) {
		text, present := locate(v)
		return *text, *present
	}, func(read string, v *T) bool {
		text, present := locate(v)
		*text, *present = read, true
		return true
	})
}

func formatDecimal(v int64) string { return strconv.FormatInt(v, 10) }

func parseDecimal(text string) (int64, error) { return strconv.ParseInt(text, 10, 64) }

func formatBinary(code func(*plain.Coder)) string {
	w := plain.NewWriter(nil)
	code(w)
	return string(w.Bytes())
}

func parseBinary(text string, code func(*plain.Coder)) bool {
	r := plain.NewReader([]byte(text))
	code(r)
	return r.End() == nil
}

var (
	asFlag               = newFlagLayout("")
	asDigitFlag          = newFlagLayout("1")
	asBool               = newValueLayout(strconv.FormatBool, strconv.ParseBool)
	asDecimal            = newValueLayout(formatDecimal, parseDecimal)
	asWords              = newValueLayout(func(v []string) string { return strings.Join(v, " ") }, acceptAll(strings.Fields))
	asAdmission          = omitZero(newValueLayout(credential.Admission.Format, acceptAll(credential.ParseAdmission)))
	asApplicationSession = newValueLayout((*apptoken.Session).Encode, acceptAll(apptoken.DecodeSession))
	asArchivable         = newOptionalLayout(func(m *chat.Message) (*string, *bool) { return &m.User, &m.Archivable })
	asConnectorProof     = newOptionalLayout(func(p *connectorProof) (*string, *bool) { return &p.text, &p.kept })
)

var asUnixNano = newValueLayout(func(t time.Time) string { return formatDecimal(t.UnixNano()) }, func(text string) (time.Time, error) {
	ns, err := parseDecimal(text)
	return time.Unix(0, ns), err
})

// asDrainDeadline has the time that is left.
var asDrainDeadline = newLayout(func(t *time.Time) (string, bool) {
	if left := time.Until(*t); left > 0 {
		return left.String(), true
	}
	return "", false
}, func(text string, t *time.Time) bool {
	left, err := time.ParseDuration(text)
	*t = time.Now().Add(min(left, group.CiphertextDrain))
	return err == nil
})

var asKnockAccount = newLayout(func(e *lobby.Entry) (string, bool) {
	return e.Domain + " " + e.Account, e.Account != ""
}, func(text string, e *lobby.Entry) bool {
	domain, account, ok := strings.Cut(text, " ")
	if ok {
		e.Domain, e.Account = domain, account
	}
	return ok
})

var asStarter = omitZero(newValueLayout(func(p *Principal) string { return p.pass.ID + " " + p.Account }, func(text string) (*Principal, error) {
	if passID, account, ok := strings.Cut(text, " "); ok {
		return &Principal{Account: account, pass: Pass{ID: passID}}, nil
	}
	return nil, ErrCheckpoint
}))

var asOwner = newLayout(func(o *ownerRules) (string, bool) {
	return o.account + " " + o.space, o.account != "" || o.space != ""
}, func(text string, o *ownerRules) bool {
	account, space, ok := strings.Cut(text, " ")
	if ok {
		o.account, o.space = account, space
	}
	return ok
})

var asCutOff = newLayout(func(m *roomMerge) (string, bool) {
	return m.cutOffRegion + " " + formatDecimal(m.cutOffAtMs), m.cutOffAtMs != 0
}, func(text string, m *roomMerge) bool {
	if region, at, ok := strings.Cut(text, " "); ok {
		m.cutOffRegion = region
		m.cutOffAtMs, _ = parseDecimal(at) // without a time, the site's admissions are void
	}
	return text != ""
})

var asAccessRecord = newLayout(func(a *roomAccess) (string, bool) {
	return formatBinary(a.code), a.loaded
}, func(text string, a *roomAccess) bool {
	a.loaded = parseBinary(text, a.code)
	return a.loaded
})

func (a *accessRecord) code(c *plain.Coder) {
	plain.Int(c, &a.links)
	plain.Int(c, &a.meeting.firstEpoch)
	plain.Int(c, &a.meeting.lastEpoch)
	plain.Int(c, &a.meeting.phase)
	plain.Int(c, &a.meeting.endsAtMs)
}

// asCredential has neither the subject nor the admission.
var asCredential = newLayout(func(c *credential.Credential) (string, bool) {
	if *c == (credential.Credential{Admission: c.Admission}) {
		return "", false
	}
	return formatBinary(c.Code), true
}, func(text string, c *credential.Credential) bool { return parseBinary(text, c.Code) })

var asTree = layout[group.Tree]{func(s fieldSlot, t *group.Tree) {
	if text := t.Encode(); text != "" {
		s.set(text)
	}
}, func(s fieldSlot, t *group.Tree) bool {
	text, ok := s.get()
	t.Restore(text) // without a text, it assumes a shape
	return ok
}}

// asPolls takes as many numbered slots as it needs.
var asPolls = layout[poll.Set]{func(s fieldSlot, set *poll.Set) {
	if len(*set) == 0 {
		return
	}
	w := plain.NewWriter(nil)
	set.Code(w)
	for i, piece := range slices.Collect(slices.Chunk(w.Bytes(), math.MaxUint16)) {
		s.selectID(strconv.Itoa(i)).set(string(piece))
	}
}, func(s fieldSlot, set *poll.Set) bool {
	var pieces []string
	for len(pieces) == 0 || pieces[len(pieces)-1] != "" {
		piece, _ := s.selectID(strconv.Itoa(len(pieces))).get()
		pieces = append(pieces, piece)
	}
	if !parseBinary(strings.Join(pieces, ""), set.Code) {
		*set = nil
	}
	return *set != nil
}}

// asViewerLink has each wrapped key in a slot of its own.
var asViewerLink = layout[group.ViewerLink]{func(s fieldSlot, l *group.ViewerLink) {
	if l.IsUsed() {
		s.set(formatBinary(func(c *plain.Coder) { l.Code(c, func(i int, key *string) { selectViewerKey(s, i).set(*key) }) }))
	}
}, func(s fieldSlot, l *group.ViewerLink) bool {
	code := func(c *plain.Coder) { l.Code(c, func(i int, key *string) { *key, _ = selectViewerKey(s, i).get() }) }
	text, ok := s.get()
	if ok && (!parseBinary(text, code) || len(l.Keys()) > group.MaxViewerKeys) {
		l.Forget()
		return false
	}
	return ok
}}

func selectViewerKey(s fieldSlot, i int) fieldSlot {
	s.name = "viewerKey"
	return s.selectID(strconv.Itoa(i))
}
