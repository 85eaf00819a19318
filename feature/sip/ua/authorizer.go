package ua

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	maxChallengeRounds = 4
	maxRealms          = 4
)

// sessionHashes has the algorithms whose A1 includes the nonces (RFC 7616 §3.4.2).
var sessionHashes = map[string]func() hash.Hash{"MD5-SESS": md5.New, "SHA-256-SESS": sha256.New, "SHA-512-256-SESS": sha512.New512_256}

// normalizeDigest rewrites a challenge or credentials for package digest, which knows only names in
// lower case and few unquoted values.
func normalizeDigest(value string) string {
	params, ok := sipmsg.ParseDigest(value)
	if !ok {
		return ""
	}
	parts := make([]string, len(params))
	for i, p := range params {
		parts[i] = p.Name + "=" + sipmsg.Quote(params[i:].Get(p.Name))
	}
	return digest.Prefix + strings.Join(parts, ", ")
}

// authorizer answers the challenges to one request (RFC 3261 §22.2, RFC 3261 §22.3).
type authorizer struct {
	credentials Credentials
	answers     []challengeAnswer
	rounds      int
}

type challengeAnswer struct {
	header    string
	challenge *digest.Challenge // its algorithm lacks the suffix -sess
	algorithm string            // as the server spells it
	cnonce    string
	round     int
	count     int
}

// parseChallenge reports false for a challenge that the agent cannot answer.
func parseChallenge(value string) (challengeAnswer, bool) {
	challenge, err := digest.ParseChallenge(normalizeDigest(value))
	if err != nil {
		return challengeAnswer{}, false
	}
	answer := challengeAnswer{challenge: challenge, algorithm: challenge.Algorithm, cnonce: newToken()[:16]}
	challenge.QOP = strings.Fields(strings.ToLower(strings.Join(challenge.QOP, " ")))
	if name := strings.ToUpper(challenge.Algorithm); sessionHashes[name] != nil {
		challenge.Algorithm = strings.TrimSuffix(name, "-SESS")
	}
	return answer, digest.CanDigest(challenge)
}

// acceptChallenge reports whether the request should be repeated with credentials. A second
// challenge for a realm means that they were wrong, unless it is marked stale.
func (z *authorizer) acceptChallenge(res *sipmsg.Message) (repeat bool) {
	if z.rounds++; res.Status != 401 && res.Status != 407 || z.credentials.Username == "" || z.rounds > maxChallengeRounds {
		return false
	}
	// A forking proxy merges the challenges of its branches (RFC 3261 §16.7).
	for _, names := range [][2]string{{"WWW-Authenticate", "Authorization"}, {"Proxy-Authenticate", "Proxy-Authorization"}} {
		for _, value := range res.Values(names[0]) {
			if answer, ok := parseChallenge(value); ok {
				answer.header, answer.round = names[1], z.rounds
				repeat = z.addAnswer(answer) || repeat
			}
		}
	}
	return repeat
}

// addAnswer keeps the first challenge of a response for each realm, which is the one that the server
// prefers (RFC 8760 §2.4). It reports whether the answer is worth another attempt.
func (z *authorizer) addAnswer(answer challengeAnswer) bool {
	i := slices.IndexFunc(z.answers, func(a challengeAnswer) bool {
		return a.header == answer.header && a.challenge.Realm == answer.challenge.Realm
	})
	switch {
	case i < 0 && len(z.answers) < maxRealms:
		z.answers = append(z.answers, answer)
		return true
	case i >= 0 && z.answers[i].round < answer.round:
		z.answers[i] = answer
		return answer.challenge.Stale
	}
	return false
}

func (z *authorizer) addCredentials(req *sipmsg.Message) {
	for i := range z.answers {
		answer := &z.answers[i]
		answer.count++
		sessionKey := answer.deriveSessionKey(z.credentials)
		credentials, err := digest.Digest(answer.challenge, digest.Options{
			Method: req.Method, URI: req.Target, Count: answer.count, Cnonce: answer.cnonce,
			Username: z.credentials.Username, Password: z.credentials.Password, A1: sessionKey,
			GetBody: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(req.Body)), nil },
		})
		if err != nil {
			continue
		}
		credentials.Algorithm = answer.algorithm
		value := credentials.String()
		if sessionKey != "" && credentials.QOP == "" { // the server needs the cnonce even without qop
			value += ", cnonce=" + sipmsg.Quote(answer.cnonce)
		}
		req.Add(answer.header, value)
	}
}

// deriveSessionKey returns H(A1) for a -sess algorithm, and otherwise "".
func (a *challengeAnswer) deriveSessionKey(c Credentials) string {
	newHash := sessionHashes[strings.ToUpper(a.algorithm)]
	if newHash == nil {
		return ""
	}
	sum := func(parts ...string) string {
		h := newHash()
		h.Write([]byte(strings.Join(parts, ":")))
		return fmt.Sprintf("%x", h.Sum(nil))
	}
	return sum(sum(c.Username, a.challenge.Realm, c.Password), a.challenge.Nonce, a.cnonce)
}
