package issuer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// PhotosPath is where the issuer gives the appliance the versions of profile photos.
const PhotosPath = StatusPath + "/photos"

// PhotoVersions names the profile photos of accounts.
type PhotoVersions struct {
	Versions map[string]string `json:"versions" doc:"By account ID. A version is random, changes with the photo, and is needed to fetch it."`
}

// FetchPhotoVersions returns the versions for those active accounts of an organization that have a photo.
func (f *Follower) FetchPhotoVersions(ctx context.Context, domain string, ids []string) (PhotoVersions, error) {
	found := PhotoVersions{map[string]string{}}
	for batch := range slices.Chunk(ids, MaxLookupIDs) {
		document, err := f.get(ctx, PhotosPath+"?"+url.Values{"domain": {domain}, "ids": {strings.Join(batch, ",")}}.Encode())
		if err != nil {
			return found, err
		}
		if err := json.Unmarshal([]byte(document), &found); err != nil { // adds to the map
			return found, fmt.Errorf("issuer: decode the versions of photos: %w", err)
		}
	}
	return found, nil
}
