package messaging

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// additionPeriod is how long after a restore the appliance may propose members that the KMS lacks.
const additionPeriod = 30 * 24 * time.Hour

var (
	// ErrKeysLost means that the KMS has lost the resource of a space. See Recovery.Review.
	ErrKeysLost = errors.New("messaging: the KMS has lost the keys of this space; a member must confirm its members")
	// ErrReviewOutdated means that there is nothing to confirm, usually because another member was first.
	ErrReviewOutdated = errors.New("messaging: the members need no confirmation; review them again")
)

// Review is what a person must check after the KMS was restored from a backup that is older than the
// appliance's (docs/operate/messaging.md#recover-spaces-after-losing-keys). Only the appliance vouches for Added and Removed, so never
// confirm them automatically.
type Review struct {
	// Lost means that the KMS does not know the space. All members are then in Added.
	Lost bool
	// Added are the members that the KMS lacks. They get all keys that it has of the space.
	Added []Member
	// Removed are the accounts that only the KMS lists.
	Removed []string
	// Moderated is the setting that a lost space gets.
	Moderated bool
	// ConfirmedBy is the member who has confirmed the members since the restore, according to the KMS.
	ConfirmedBy string
}

// Recovery repairs a space after a restore of its KMS.
type Recovery struct {
	space *Space
	kms   *kms.Client
}

// Recovery returns the operations that repair the space after a restore of its KMS.
func (s *Space) Recovery() Recovery { return Recovery{s, s.client.keys.kms} }

// Review compares the appliance's members with those of a restored KMS. It changes nothing. Added and
// Removed are empty if there is nothing to confirm.
func (r Recovery) Review(ctx context.Context) (review Review, err error) {
	s := r.space
	var routed wire.Members
	if err := s.client.api.call(ctx, http.MethodGet, s.path()+"/members", nil, &routed); err != nil {
		return review, err
	}
	resource, err := s.fetchResource(ctx)
	if errors.Is(err, ErrKeysLost) {
		return r.reviewLost(ctx, routed)
	} else if err != nil {
		return review, err
	}
	if err := s.changes.refresh(ctx, r.kms, withRetries, s.resource); err != nil {
		return review, err
	}
	added, removed, err := r.findDisputes(ctx, resource, routed)
	review = Review{Removed: removed, Moderated: resource.Moderated, ConfirmedBy: resource.Recovery.ConfirmedBy}
	for _, account := range added {
		review.Added = append(review.Added, Member{Account: account})
	}
	return review, err
}

func (r Recovery) reviewLost(ctx context.Context, routed wire.Members) (Review, error) {
	s := r.space
	if s.peer != "" { // whatever the appliance lists
		return Review{Lost: true, Moderated: true, Added: []Member{{Account: s.client.account, Moderator: true}, {Account: s.peer}}}, nil
	}
	state, err := s.client.fetchState(ctx, s.id)
	review := Review{Lost: true, Moderated: state.Moderated}
	for _, member := range routed.Members {
		review.Added = append(review.Added, Member{Account: member.Account, Moderator: member.Role == wire.Moderator})
	}
	return review, err
}

// isUnconfirmed reports whether the KMS may have forgotten changes that no member has reviewed.
func isUnconfirmed(recovery kmswire.Recovery) bool {
	return recovery.ConfirmedBy == "" && time.Since(recovery.Restored) < additionPeriod
}

// trustsRoles reports whether the KMS's roles may replace the appliance's without a person's request.
func (r Recovery) trustsRoles(ctx context.Context) bool {
	resource, err := r.space.Members().queryResource(ctx, kmswire.MemberQuery{AuthIDs: []string{r.space.client.account}})
	if err != nil || isUnconfirmed(resource.Recovery) {
		return false
	} else if resource.Recovery.Restored.IsZero() {
		return true
	}
	review, err := r.Review(ctx)
	return err == nil && len(review.Added)+len(review.Removed) == 0
}

// findDisputes returns the differences between the two lists that must not be repaired in the KMS's
// favor (docs/reference/messaging-api.md#after-a-restore). The change log must be current.
func (r Recovery) findDisputes(ctx context.Context, resource kmswire.Resource, routed wire.Members) (added, removed []string, _ error) {
	s, recovery := r.space, resource.Recovery
	if recovery.Restored.IsZero() || s.peer != "" || s.client.isForeign(s.domain) {
		return nil, nil, nil
	}
	isRouted, isAuthorized := map[string]bool{}, map[string]bool{}
	for _, member := range routed.Members {
		isRouted[member.Account] = true
	}
	for _, a := range resource.Authorizations {
		account := accountOf(a)
		if isAuthorized[account] = true; !isRouted[account] && !slices.Contains(routed.Departed, account) {
			removed = append(removed, account)
		}
	}
	for _, member := range routed.Members {
		if !isAuthorized[member.Account] && isUnconfirmed(recovery) {
			added = append(added, member.Account)
		}
	}
	var times wire.MemberTimes
	if len(added)+len(removed) > 0 {
		if err := s.client.api.call(ctx, http.MethodGet, s.path()+"/members/times", nil, &times); err != nil {
			return nil, nil, err
		}
	}
	isKnownToKMS := func(account string) bool {
		changed := times.Changed[account]
		return !changed.After(s.changes.findLastChange(account)) || !changed.Before(recovery.Restored)
	}
	return slices.DeleteFunc(added, isKnownToKMS), slices.DeleteFunc(removed, func(account string) bool {
		return isKnownToKMS(account) && (isRouted[s.changes.findAdder(account)] || s.changes.isLeaver(account))
	}), nil
}

// Confirm applies a review at the KMS, in the name of the signed-in account. Delete the entries of Added
// and Removed that are wrong first. A lost space gets new keys; its earlier messages and its title stay
// unreadable. Otherwise it needs the right to change the members.
func (r Recovery) Confirm(ctx context.Context, review Review) (err error) {
	s := r.space
	uri, _ := kmswire.ParseURI(s.resource) // the KMS client refuses the zero URI
	if review.Lost {
		err = r.recreateResource(ctx, uri, review)
	} else {
		err = r.applyReview(ctx, uri, review)
	}
	if err != nil {
		return convertAccountRefusal(err)
	}
	s.setSendingKey(sendingKey{})
	if _, err := r.space.Members().List(ctx); err != nil { // it removes the rejected members at the appliance
		return err
	}
	return s.client.api.call(ctx, http.MethodPost, s.path()+"/members/confirmation", nil, nil)
}

func (r Recovery) recreateResource(ctx context.Context, uri kmswire.URI, review Review) error {
	c, with := r.space.client, kmswire.NewResource{Lost: uri, Moderated: review.Moderated}
	hasModerator := slices.ContainsFunc(review.Added, func(member Member) bool { return member.Moderator })
	for _, member := range review.Added {
		switch {
		case member.Account == c.account && (member.Moderator || review.Moderated && !hasModerator): // the KMS adds it
		case member.Moderator:
			with.ModeratorIDs = append(with.ModeratorIDs, member.Account)
		default:
			with.AuthIDs = append(with.AuthIDs, member.Account)
		}
	}
	if r.space.peer != "" && (!with.Moderated || len(with.ModeratorIDs) > 0 || !slices.Equal(with.AuthIDs, []string{r.space.peer})) {
		return errDirectMembers
	}
	var further []string // one request cannot name them all
	if first := max(1, kmswire.MaxAuthIDs-1-len(with.ModeratorIDs)); len(review.Added) > kmswire.MaxAuthIDs && first < len(with.AuthIDs) {
		if own := slices.Index(with.AuthIDs, c.account); own >= 0 && review.Moderated {
			return errLargeRecovery
		} else if own >= 0 {
			with.AuthIDs[0], with.AuthIDs[own] = c.account, with.AuthIDs[0]
		}
		with.AuthIDs, further = with.AuthIDs[:first], with.AuthIDs[first:]
	}
	switch _, err := c.createResource(ctx, with); {
	case errors.Is(err, kmswire.Refuse(kmswire.StatusConflict, "")):
		return fmt.Errorf("%w: %w", ErrReviewOutdated, err)
	case err != nil:
		return err
	case r.space.peer == "":
		return errors.Join(c.marks.markGroup(ctx, uri), r.space.Members().Add(ctx, further...))
	}
	c.marks.marked.Delete(uri)
	return retry(ctx, func() error { return c.marks.markDirect(ctx, uri) })
}

func (r Recovery) applyReview(ctx context.Context, uri kmswire.URI, review Review) error {
	current, err := r.Review(ctx)
	if err != nil {
		return err
	} else if current.Lost || len(current.Added)+len(current.Removed) == 0 {
		return ErrReviewOutdated
	}
	var admitted []string
	for _, account := range current.Removed {
		if !slices.Contains(review.Removed, account) {
			admitted = append(admitted, account) // it has the keys already
		} else if err := r.space.Members().deauthorize(ctx, account); err != nil {
			return err
		}
	}
	for _, member := range review.Added {
		admitted = append(admitted, member.Account)
	}
	for accounts := range slices.Chunk(admitted, 100) { // the KMS's response must hold them
		if err := r.space.Members().Add(ctx, accounts...); err != nil {
			return err
		}
	}
	return retry(ctx, func() error { return r.kms.MarkResource(ctx, "", uri, kmswire.MarkConfirmed) })
}
