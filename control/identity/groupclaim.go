package identity

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
)

// maxGroupsInToken is the number of groups that a cloud token lists. A token never lists only some
// groups, because a rule that names a missing one would silently not apply.
const maxGroupsInToken = 48

// signCloudToken signs claims with all their groups if these fit, and otherwise with none.
func signCloudToken(signer *token.Signer, claims token.Claims, a accountRow, d deviceRow) (string, error) {
	if strings.Count(claims.Groups, " ") < maxGroupsInToken {
		if text, err := signForDevice(signer, claims, a, d); err == nil {
			return text, nil
		}
	}
	claims.Groups, claims.GroupsOmitted = "", true
	return signForDevice(signer, claims, a, d)
}

// tokenGroups gives the verifier of a token the groups that the token omits.
type tokenGroups struct{ service *Service }

type tokenGroupsIn struct {
	Token string `query:"token" maxLength:"2048" required:"true" doc:"A valid cloud token."`
}

func (t tokenGroups) register(api huma.API) {
	huma.Register(api, operation("list-token-groups", http.MethodGet, issuer.GroupsPath, "List the groups that a cloud token omits", needs{}, 200, 401),
		func(ctx context.Context, in *tokenGroupsIn) (*body[wire.TokenGroups], error) {
			return give(t.list(ctx, in.Token))
		})
}

func (t tokenGroups) list(ctx context.Context, text string) (out wire.TokenGroups, err error) {
	s := t.service
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		keys, err := s.signers(tx)
		if err != nil {
			return err
		}
		e := entry{Event: "list-token-groups"}
		claims, err := token.VerifyScoped(token.NewVerifier(keys.count...).Verify, text, token.Cloud, s.cfg.Now())
		if errors.Is(err, token.ErrExpired) {
			return refuse(e, CauseExpired, strange())
		} else if err != nil {
			return refuse(e, CauseToken, strange())
		}
		if _, _, _, err := s.owner(tx, claims.Device, &e); err != nil {
			return err
		}
		groups, err := readInheritedGroups(tx, claims.Subject)
		out.Groups = append([]string{}, strings.Fields(groups)...)
		return err
	})
	return out, s.answer(ctx, err)
}
