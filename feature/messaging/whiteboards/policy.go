package whiteboards

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const maxDeletionBytes = 768

// Inspection is an organization's decision on whiteboards, which DLP providers and archives do not get.
type Inspection struct {
	Uninspected bool `json:"uninspected" doc:"Allow drawing although the organization has a DLP provider or an archive, which do not get whiteboards."`
}

// Settings are those of an organization.
var Settings = settings.Section[Inspection]{
	Name: "whiteboards", Summary: "the exemption of whiteboards from DLP and archives", Default: func() Inspection { return Inspection{} },
}

// Requester is the sender of a request, with the restrictions of its own installation.
type Requester struct {
	files.Requester
	Imposed wire.WhiteboardRestrictions
}

// hasImageData reports whether an entry is a part of an image, and too large to be its deletion.
func hasImageData(e wire.WhiteboardEntry) bool {
	return strings.Contains(e.Element, ".") && len(e.Content.Data) > maxDeletionBytes
}

func needsInspection(tx *store.Tx, domain string) (bool, error) {
	if inspects, err := compliance.HasSubscribers(tx, domain); !inspects {
		return false, err
	}
	inspection, err := Settings.Read(tx, domain)
	return !inspection.Uninspected, err
}

// readFileRestrictions applies the file policies of organizations.
func readFileRestrictions(tx *store.Tx, who Requester, domains ...string) (wire.WhiteboardRestrictions, error) {
	r := who.Imposed
	for _, domain := range slices.Compact(domains) {
		uploads, err := files.Uploads.Read(tx, domain)
		if err != nil {
			return r, err
		}
		downloads, err := files.Downloads.Read(tx, domain)
		if err != nil {
			return r, err
		}
		r.NoUploads = r.NoUploads || !uploads.Allows(who.Requester)
		r.NoDownloads = r.NoDownloads || !downloads.Allows(who.Requester)
	}
	return r, nil
}

func readRestrictions(tx *store.Tx, who Requester, domain string) (wire.WhiteboardRestrictions, error) {
	r, err := readFileRestrictions(tx, who, wire.DomainOf(who.Account), domain)
	if err == nil {
		r.NeedsInspection, err = needsInspection(tx, domain)
	}
	return r, err
}

func checkPolicies(tx *store.Tx, who Requester, domain string, entries []wire.WhiteboardEntry) error {
	if needed, err := needsInspection(tx, domain); err != nil {
		return err
	} else if needed {
		return wire.Errorf(wire.CodeForbidden, "whiteboards are read-only, because %s has a DLP provider or an archive and has not exempted them", domain)
	}
	if !slices.ContainsFunc(entries, hasImageData) {
		return nil
	}
	r, err := readFileRestrictions(tx, who, wire.DomainOf(who.Account), domain)
	if err == nil && r.NoUploads {
		return wire.Errorf(wire.CodeFilePolicy, "the file policy does not allow this account, client or network to add images")
	}
	return err
}

// AllowsAllFiles reports whether an organization has no file rule and requires no inspection.
func AllowsAllFiles(tx *store.Tx, domain string) (bool, error) {
	r, err := readFileRestrictions(tx, Requester{}, domain) // an unknown requester matches no list
	if err != nil || r.NoUploads || r.NoDownloads {
		return false, err
	}
	needed, err := needsInspection(tx, domain)
	return !needed, err
}

// ImposeFilePolicy adds the restrictions of the caller's organization to the query of a request that
// goes to another installation.
func ImposeFilePolicy(db spaces.Database, caller api.Caller, request *http.Request) error {
	return db.View(request.Context(), func(tx *store.Tx) error {
		r, err := readFileRestrictions(tx, Requester{Requester: files.NewRequester(caller, request)}, wire.DomainOf(caller.Account))
		query := request.URL.Query()
		query.Set("noUploads", strconv.FormatBool(r.NoUploads))
		query.Set("noDownloads", strconv.FormatBool(r.NoDownloads))
		request.URL.RawQuery = query.Encode()
		return err
	})
}
