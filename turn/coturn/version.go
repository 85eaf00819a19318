package coturn

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Version is a release of coturn, without its patch level. The zero value is an unknown one, which is
// taken for the newest.
type Version struct{ Major, Minor int }

// The releases that changed a default.
var (
	optInClassicSTUN = Version{4, 7} // and NAT behavior discovery
	optInCLI         = Version{4, 10}
	splitClassicSTUN = Version{4, 16} // rfc3489-compatibility took it over from stun-backward-compatibility
	optInDTLS        = Version{4, 17}
)

var versionText = lazyregexp.New(`^([1-9][0-9]?)\.([0-9]{1,3})([.+~-][0-9A-Za-z.+~-]*)?$`)

// UnmarshalText parses a version such as "4.6" or "4.6.1-1".
func (v *Version) UnmarshalText(text []byte) error {
	m := versionText().FindStringSubmatch(strings.TrimSpace(string(text)))
	if m == nil {
		return fmt.Errorf("%q: want a version such as 4.6.1, which `turnserver --version` prints", text)
	}
	v.Major, _ = strconv.Atoi(m[1]) // the pattern admits only numbers
	v.Minor, _ = strconv.Atoi(m[2])
	return nil
}

func (v Version) String() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

func (v Version) isKnown() bool { return v != Version{} }

func (v Version) isBefore(w Version) bool {
	return v.isKnown() && (v.Major < w.Major || v.Major == w.Major && v.Minor < w.Minor)
}

// DetectVersion asks coturn's program, such as "turnserver", for its version. It returns the zero value if
// that fails.
func DetectVersion(ctx context.Context, program string) (v Version) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	// Before 4.6 there is no --version, and -h makes the program exit before it opens any file.
	out, _ := exec.CommandContext(ctx, program, "--version", "-h").Output()
	text := strings.TrimSpace(string(out))
	lastLine := text[strings.LastIndexByte(text, '\n')+1:] // 4.6.2 logs before it prints its version
	if v.UnmarshalText([]byte(lastLine)) != nil && strings.Contains(text, "Usage: turnserver") {
		return Version{4, 5}
	}
	return v
}

// applyVersionDefaults decides what the file leaves to coturn's version, and notes the outcome.
func (s *settings) applyVersionDefaults() {
	if s.version.isKnown() {
		s.note(VersionOption, Assumed, "the defaults are those of coturn %s; if the file is for another version, pass --coturn-version", s.version)
	} else {
		s.note(VersionOption, Assumed, "the defaults are those of coturn %s and later; if the file is for an earlier version, pass --coturn-version", optInDTLS)
	}
	s.selectDTLS()
	s.selectClassicSTUN()
}

func (s *settings) selectDTLS() {
	on, isSet := s.flags["dtls"]
	if _, isCleared := s.flags["no-dtls"]; isSet || isCleared {
		s.flags["no-dtls"] = s.flags["no-dtls"] || isSet && !on
		return
	}
	s.flags["no-dtls"] = !s.version.isBefore(optInDTLS)
	switch {
	case !s.hasCertificate():
	case s.flags["no-dtls"]:
		s.note("dtls", Assumed, "DTLS is off, as it is by default from coturn %s on; to serve it, add the line dtls and import again", optInDTLS)
	default:
		s.note("dtls", Assumed, "DTLS is on, as it is by default before coturn %s; to turn it off, add the line no-dtls and import again", optInDTLS)
	}
}

func (s *settings) selectClassicSTUN() {
	const compatibility, remedy = "stun-backward-compatibility", "if old clients such as telephones need it, set turn.classic_stun = true"
	switch {
	case s.flags["no-udp"] || s.isOn("no-stun") || s.flags["no-"+compatibility]:
	case s.flags["rfc3489-compatibility"]:
		s.answersClassicSTUN = true
	case s.flags[compatibility] && (!s.version.isKnown() || s.version.isBefore(splitClassicSTUN)):
		s.answersClassicSTUN = true
	case s.flags[compatibility]:
		s.note(compatibility, NotCarriedOver, "Binding responses have no MAPPED-ADDRESS; %s, which also answers classic STUN (RFC 3489)", remedy)
	case s.version.isBefore(optInClassicSTUN):
		s.answersClassicSTUN = true
		s.note("classic STUN", Assumed, "requests of RFC 3489 are answered, as they are by default before coturn %s; if no client needs that, remove turn.classic_stun", optInClassicSTUN)
	default:
		s.note("classic STUN", Assumed, "requests of RFC 3489 get no answer, although coturn before %s answers them by default; %s", optInClassicSTUN, remedy)
	}
}
