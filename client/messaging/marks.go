package messaging

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// markingTimeout bounds how long marking delays a listing. The next listing continues it.
const markingTimeout = 2 * time.Second

// marker tells the KMS which resources are direct spaces, so that it keeps their members fixed.
type marker struct {
	kms    *kms.Client
	marked sync.Map // kmswire.URI of a direct space
	tried  sync.Map // kmswire.URI of a direct space for which markListed has a final answer
}

func (m *marker) markGroup(ctx context.Context, resource kmswire.URI) error {
	return retry(ctx, func() error { return m.kms.MarkResource(ctx, "", resource, kmswire.MarkGroup) })
}

// markDirect fails with ErrForeignMember if the KMS would not protect the history.
func (m *marker) markDirect(ctx context.Context, resource kmswire.URI) error {
	if _, done := m.marked.Load(resource); done {
		return nil
	}
	switch err := m.kms.MarkResource(ctx, "", resource, kmswire.MarkDirect); {
	case err == nil:
		m.marked.Store(resource, true)
	case errors.Is(err, kmswire.Refuse(kmswire.StatusConflict, "")):
		return fmt.Errorf("%w, or could be given it: %w", ErrForeignMember, err)
	default:
		return err
	}
	return nil
}

// markListed marks the direct spaces among those that the appliance has listed. Failures are left to
// the next listing or write.
func (m *marker) markListed(ctx context.Context, states ...wire.Space) {
	ctx, cancel := context.WithTimeout(ctx, markingTimeout)
	defer cancel()
	var resources []kmswire.URI
	for _, state := range states {
		resource, ok := kmswire.ParseURI(state.Resource())
		if _, tried := m.tried.Load(resource); ok && !tried && state.Peer != "" && !state.Unreachable {
			resources = append(resources, resource)
		}
	}
	if len(resources) > 1 {
		marked, _ := m.kms.MarkDirectResources(ctx, resources) // the rest are marked one by one
		for _, resource := range marked {
			m.marked.Store(resource, true)
		}
	}
	unavailable := map[string]bool{}
	for _, resource := range resources {
		if _, done := m.marked.Load(resource); !done && unavailable[resource.Host] {
			continue
		}
		if err := m.markDirect(ctx, resource); err != nil && isTransient(err) {
			unavailable[resource.Host] = true
		} else if err == nil || isForbidden(err) {
			m.tried.Store(resource, true)
		}
	}
}

// unfixGroup contradicts a member who has marked a group as a direct space.
func (m *marker) unfixGroup(ctx context.Context, group kmswire.Resource) error {
	if !group.Fixed {
		return nil
	}
	return m.markGroup(ctx, group.URI)
}
