package xmpp

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	nsCorrection = "urn:xmpp:message-correct:0"             // XEP-0308
	nsDelay      = "urn:xmpp:delay"                         // XEP-0203
	nsInfo       = "http://jabber.org/protocol/disco#info"  // XEP-0030
	nsItems      = "http://jabber.org/protocol/disco#items" // XEP-0030
	nsReceipts   = "urn:xmpp:receipts"                      // XEP-0184
	nsStanzaID   = "urn:xmpp:sid:0"                         // XEP-0359

	// userResource is the resourcepart of all users.
	userResource = "/sotto"
	maxBodyBytes = 30_000
	// maxOutgoingBytes keeps a fully escaped body below the 256 KiB at which servers close a stream.
	maxOutgoingBytes = 50_000
)

// stanzaError is a refusal that its sender is told of (RFC 6120 §8.3).
type stanzaError struct{ kind, condition, text string }

func (e *stanzaError) Error() string { return e.text }

var (
	// errNoRecipient does not reveal whether the user exists, or has blocked the sender.
	errNoRecipient = &stanzaError{"cancel", "service-unavailable", "This address does not exist, or does not accept your messages."}
	errDomain      = &stanzaError{"cancel", "not-allowed", "The gateway does not exchange messages with this domain."}
	errAddress     = &stanzaError{"modify", "jid-malformed", "The gateway does not support this address."}
	errTooLarge    = &stanzaError{"modify", "policy-violation", "The message is too large or too deeply nested for the gateway."}
	errRate        = &stanzaError{"wait", "resource-constraint", "Too many messages or new conversations. Try again later."}
	errTemporary   = &stanzaError{"wait", "internal-server-error", "The gateway cannot store the message at present. Try again later."}
	errEncrypted   = &stanzaError{"modify", "feature-not-implemented", "The gateway cannot read OMEMO, OpenPGP or OTR. Turn off encryption for this contact."}
	errGroupChat   = &stanzaError{"cancel", "feature-not-implemented", "The gateway supports direct messages, but no group chats."}
	errUnsupported = &stanzaError{"cancel", "service-unavailable", "The gateway does not support this request."}
	errClosed      = &stanzaError{"cancel", "not-allowed", "The contact was blocked, or a policy changed, while the message was waiting."}
	errUnreadable  = &stanzaError{"modify", "bad-request", "The gateway could not decrypt the message. Send it again."}
	errExpired     = &stanzaError{"cancel", "remote-server-timeout", "The gateway could not send the message within 24 hours."}
)

func (e *stanzaError) newReply(stanza component.Element) component.Element {
	return stanza.NewReply("error").WithChildren(component.NewElement("", "error", "type", e.kind).WithChildren(
		component.NewElement(component.NSStanzas, e.condition), component.Element{Space: component.NSStanzas, Name: "text", Text: e.text}))
}

// answerQuery answers alike for all users, so that it does not reveal which exist.
func answerQuery(iq component.Element) component.Element {
	switch {
	case iq.Attr("type") != "get":
	case iq.HasChild(component.NSPing, "ping"):
		return iq.NewReply("result")
	case len(iq.Children) == 0 || iq.Children[0].Attr("node") != "":
	case iq.HasChild(nsItems, "query"):
		return iq.NewReply("result").WithChildren(component.NewElement(nsItems, "query"))
	case iq.HasChild(nsInfo, "query"):
		category, kind := "gateway", "sotto"
		if strings.Contains(iq.Attr("to"), "@") {
			category, kind = "client", "web"
		}
		info := component.NewElement(nsInfo, "query").WithChildren(component.NewElement("", "identity", "category", category, "type", kind, "name", "Sotto"))
		for _, feature := range []string{nsInfo, nsItems, component.NSPing, nsReceipts, nsCorrection} {
			info = info.WithChildren(component.NewElement("", "feature", "var", feature))
		}
		return iq.NewReply("result").WithChildren(info)
	}
	return errUnsupported.newReply(iq)
}

// extractText returns a message's text in the markup of spaces. It is empty for a chat state or a receipt.
func extractText(message component.Element) (string, error) {
	body := message.FindChild(component.NSAccept, "body").Text
	for _, child := range message.Children {
		switch child.Space {
		case "urn:xmpp:eme:0", "eu.siacs.conversations.axolotl", "urn:xmpp:omemo:1", "urn:xmpp:omemo:2", "urn:xmpp:openpgp:0", "jabber:x:encrypted":
			return "", errEncrypted
		case "http://jabber.org/protocol/muc#user", "jabber:x:conference":
			return "", errGroupChat
		case "jabber:x:oob": // XEP-0066
			if link := child.FindChild(child.Space, "url").Text; !strings.Contains(body, link) {
				body += "\n" + link
			}
		}
	}
	text := strings.Trim(message.FindChild(component.NSAccept, "subject").Text+"\n"+body, "\r\n")
	switch {
	case message.Attr("type") == "groupchat":
		return "", errGroupChat
	case strings.HasPrefix(body, "?OTR"):
		return "", errEncrypted
	case len(text) > maxBodyBytes:
		return "", errTooLarge
	case strings.TrimFunc(text, unicode.IsSpace) == "":
		return "", nil
	}
	return defuseMarkup(text), nil
}

var hiddenTarget = lazyregexp.New(`(?i)\](\(\s*<?[a-z]+:)`)

// defuseMarkup keeps text from becoming a mention, or a link that hides its target.
func defuseMarkup(text string) string {
	return strings.ReplaceAll(hiddenTarget().ReplaceAllString(text, "] $1"), "<@", "< @")
}

var (
	quoteFallback = lazyregexp.New(`(^|\n\n)> \x{21a9} <@\S+> https?://\S+$`)
	mentionSyntax = lazyregexp.New(`<@[\w.:-]+@[a-z0-9.-]+>`)
)

// formatBody returns a user's message without the references that only a client of spaces can resolve.
func formatBody(m envelope.Message, c conversation) string {
	names := map[string]string{c.User: c.user.Local, c.Contact: c.contact.Local}
	body := mentionSyntax().ReplaceAllStringFunc(quoteFallback().ReplaceAllString(m.Text, ""), func(mention string) string {
		return "@" + cmp.Or(names[mention[2:len(mention)-1]], "…")
	})
	if !strings.Contains(body, m.Meeting) {
		body = strings.TrimLeft(body+"\n"+m.Meeting, "\n")
	}
	return body
}
