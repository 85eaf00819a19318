package caldav

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

const namespaces = ` xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav" xmlns:S="http://calendarserver.org/ns/"`

// resource is a response of a multistatus (RFC 4918 §14.24). A property that is not found is empty.
type resource struct {
	Path       string      `xml:"href"`
	Name       string      `xml:"propstat>prop>displayname"`
	IsCalendar *struct{}   `xml:"propstat>prop>resourcetype>calendar"`
	Components []component `xml:"propstat>prop>supported-calendar-component-set>comp"`
	Privileges []privilege `xml:"propstat>prop>current-user-privilege-set>privilege"`
	Principal  string      `xml:"propstat>prop>current-user-principal>href"`
	Home       string      `xml:"propstat>prop>calendar-home-set>href"`
	Addresses  []string    `xml:"propstat>prop>calendar-user-address-set>href"`
	CTag       string      `xml:"propstat>prop>getctag"`
	SyncToken  string      `xml:"propstat>prop>sync-token"`
	Data       string      `xml:"propstat>prop>calendar-data"`
	Status     string      `xml:"status"`
}

type component struct {
	Name string `xml:"name,attr"`
}

type privilege struct {
	Names []xml.Name `xml:",any"`
}

// acceptsEvents takes a property that the server does not report for no restriction.
func (r resource) acceptsEvents() bool {
	allowsWriting := func(p privilege) bool { // RFC 3744 §3
		return slices.ContainsFunc(p.Names, func(n xml.Name) bool {
			return slices.Contains([]string{"all", "write", "write-content", "bind"}, n.Local)
		})
	}
	return r.IsCalendar != nil && (len(r.Components) == 0 || slices.Contains(r.Components, component{"VEVENT"})) &&
		(len(r.Privileges) == 0 || slices.ContainsFunc(r.Privileges, allowsWriting))
}

// parseMultistatus drops the characters that XML forbids, so that one event cannot hide all others.
func parseMultistatus(data []byte) ([]resource, error) {
	var multistatus struct {
		XMLName   xml.Name   `xml:"DAV: multistatus"`
		Resources []resource `xml:"response"`
	}
	if xml.Unmarshal(bytes.Map(func(r rune) rune {
		if r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xfffe || r == 0xffff {
			return -1
		}
		return r
	}, data), &multistatus) != nil {
		return nil, errNotWebDAV
	}
	return multistatus.Resources, nil
}

var errNotWebDAV = errors.New("caldav: the response is not a WebDAV multistatus")

func (c Client) queryResources(ctx context.Context, method, path, depth, query string) ([]resource, error) {
	header := http.Header{"Depth": {depth}, "Content-Type": {"application/xml; charset=utf-8"}}
	response, data, err := c.sendRequest(ctx, method, path, header, []byte(xml.Header+query), maxResponseBytes)
	if err != nil {
		return nil, err
	}
	resources, err := parseMultistatus(data)
	for i, r := range resources {
		u, err := c.resolvePath(response.Request.URL, r.Path)
		if err != nil {
			return nil, err
		} else if strings.Contains(r.Status, " 507") { // the server has truncated the list
			return nil, ErrTooLarge
		}
		resources[i].Path = u.EscapedPath()
	}
	return resources, err
}

// findProperties returns at least one resource, or an error.
func (c Client) findProperties(ctx context.Context, path, depth, names string) ([]resource, error) {
	resources, err := c.queryResources(ctx, "PROPFIND", path, depth, "<propfind"+namespaces+"><prop>"+names+"</prop></propfind>")
	if err == nil && len(resources) == 0 {
		err = ErrNotFound
	}
	return resources, err
}

// Calendar is a collection that can hold events.
type Calendar struct {
	Path string `json:"path"`
	Name string `json:"name"`
}

// Principal is a user of the server.
type Principal struct {
	Calendars []Calendar `json:"calendars"`
	Addresses []string   `json:"addresses"` // by which events name the user (RFC 6638 §2.4.1)
}

// Discover finds the user's writable calendars (RFC 6764 §6).
func (c Client) Discover(ctx context.Context) (p Principal, err error) {
	found, err := c.findProperties(ctx, "", "0", "<current-user-principal/>")
	if err == nil && found[0].Principal == "" || errors.Is(err, ErrNotFound) || errors.Is(err, ErrRefused) || errors.Is(err, errNotWebDAV) {
		found, err = c.findProperties(ctx, "/.well-known/caldav", "0", "<current-user-principal/>")
	}
	if err != nil || found[0].Principal == "" {
		return p, cmp.Or(err, ErrUnauthorized)
	}
	if found, err = c.findProperties(ctx, found[0].Principal, "0", "<C:calendar-home-set/><C:calendar-user-address-set/>"); err != nil || found[0].Home == "" {
		return p, cmp.Or(err, ErrNotFound)
	}
	p = Principal{Calendars: []Calendar{}, Addresses: append([]string{}, found[0].Addresses...)}
	found, err = c.findProperties(ctx, found[0].Home, "1", "<resourcetype/><displayname/><current-user-privilege-set/><C:supported-calendar-component-set/>")
	for _, r := range found {
		if r.acceptsEvents() {
			p.Calendars = append(p.Calendars, Calendar{strings.TrimSuffix(r.Path, "/") + "/", cmp.Or(r.Name, r.Path)})
		}
	}
	slices.SortFunc(p.Calendars, func(a, b Calendar) int { return cmp.Compare(a.Name, b.Name) })
	return p, err
}

// ReadVersion returns a value that changes with a calendar's content, or "" if the server has none.
func (c Client) ReadVersion(ctx context.Context, calendar string) (string, error) {
	found, err := c.findProperties(ctx, calendar, "0", "<S:getctag/><sync-token/>")
	if err != nil {
		return "", err
	}
	return found[0].CTag + found[0].SyncToken, nil
}

// ListEvents returns, by path, the objects with an occurrence after a time. XML does not preserve their
// bytes, so edit only what GetObject returns.
//
// Some servers, such as Xandikos 0.2.8, apply a time range only to the first instance of a series. So the
// result also has all series, even past ones, until the server has shown that it expands them.
func (c Client) ListEvents(ctx context.Context, calendar string, after time.Time) (map[string]string, error) {
	objects, err := c.queryEvents(ctx, calendar, `<C:time-range start="`+after.UTC().Format("20060102T150405Z")+`"/>`)
	if err != nil || c.ExpandsSeries.Load() {
		return objects, err
	}
	for _, data := range objects {
		if provesExpansion(data, after) {
			c.ExpandsSeries.Store(true)
			return objects, nil
		}
	}
	for _, name := range []string{"RRULE", "RDATE"} {
		series, err := c.queryEvents(ctx, calendar, `<C:prop-filter name="`+name+`"/>`)
		if errors.Is(err, ErrRefused) || errors.Is(err, ErrTooLarge) || errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			break // the workaround must not fail a large calendar on a conforming server
		} else if err != nil {
			return nil, err
		}
		maps.Copy(objects, series)
	}
	return objects, nil
}

// provesExpansion reports whether an object is a series whose first instance, in any time zone, is over.
func provesExpansion(data string, after time.Time) bool {
	object, err := ical.Parse([]byte(data))
	if err != nil {
		return false
	}
	events := object.ListChildren("VEVENT")
	if len(events) != 1 || events[0].GetText("RRULE") == "" {
		return false
	}
	date, _, _ := strings.Cut(events[0].GetText("DTEND"), "T")
	end, err := time.Parse("20060102", date)
	return err == nil && end.AddDate(0, 0, 2).Before(after)
}

func (c Client) queryEvents(ctx context.Context, calendar, filter string) (map[string]string, error) {
	found, err := c.queryResources(ctx, "REPORT", calendar, "1", `<C:calendar-query`+namespaces+`><prop><getetag/><C:calendar-data/></prop>`+
		`<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT">`+filter+`</C:comp-filter></C:comp-filter></C:filter></C:calendar-query>`)
	objects := map[string]string{}
	for _, r := range found {
		if r.Data != "" {
			objects[r.Path] = r.Data
		}
	}
	return objects, err
}
