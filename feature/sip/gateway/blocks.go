package gateway

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

const maxListedBlocks = 5000

// Values of store.Block.Rule.
const (
	ruleAccountFailures = "accountFailures"
	ruleAddressFailures = "addressFailures"
	ruleWrongCodes      = "wrongCodes"
)

// Blocks are the blocks of accounts and addresses in a gateway's memory.
type Blocks struct {
	gateway string
	store   *store.Store
	guard   *ua.Guard
	guesses *guessLimiter
}

// Blocks returns the gateway's blocks.
func (g *Gateway) Blocks() Blocks { return Blocks{g.cfg.Name, g.cfg.Store, g.agent.Guard(), g.guesses} }

// List returns the active blocks, those of accounts first. It omits user names that have no account.
func (b Blocks) List() (list []store.Block) {
	settings := b.store.Snapshot()
	add := func(kind, value, rule string, since, until time.Time) {
		list = append(list, store.Block{Kind: kind, Value: value, Rule: rule, Gateway: b.gateway, CreatedAt: since.UTC(), ExpiresAt: until.UTC()})
	}
	for _, block := range b.guard.ListBlocks() {
		_, isAccount := settings.FindAccount(block.User)
		_, isTrunk := settings.TrunkByUsername(block.User)
		if address := block.Source.Addr().String(); block.User == "" {
			add(store.BlockAddress, address, ruleAddressFailures, block.Since, block.Until)
		} else if isAccount || isTrunk {
			add(store.BlockAccount, block.User+"@"+address, ruleAccountFailures, block.Since, block.Until)
		}
	}
	for g, until := range b.guesses.listSpent(time.Now()) {
		switch since := until.Add(-callerBudget.interval); g.group {
		case accountsGroup:
			add(store.BlockAccount, g.caller, ruleWrongCodes, since, until)
		case directGroup:
			address, _, _ := strings.Cut(g.caller, "/")
			add(store.BlockAddress, address, ruleWrongCodes, since, until)
		}
	}
	slices.SortFunc(list, func(x, y store.Block) int {
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Value, y.Value), cmp.Compare(x.Rule, y.Rule), y.ExpiresAt.Compare(x.ExpiresAt))
	})
	list = slices.CompactFunc(list, func(x, y store.Block) bool { return x.Value == y.Value && x.Rule == y.Rule })
	return list[:min(len(list), maxListedBlocks)]
}

// Lift resets the failures of an address and of the accounts at it, of USERNAME@ADDRESS, or of a user
// name everywhere. Its error is store.ErrNotFound if none of them was blocked.
func (b Blocks) Lift(kind, value string) error {
	user, address, hasAddress := strings.Cut(value, "@")
	if kind == store.BlockAddress {
		address, hasAddress = value, true
	}
	addr, err := netip.ParseAddr(address)
	if hasAddress && err != nil || user == "" {
		return fmt.Errorf("%w block %q: want an IP address, or for an account USERNAME or USERNAME@ADDRESS", store.ErrInvalid, value)
	}
	lifted := b.guard.ForgetFailures(func(source netip.Prefix, name string) bool {
		return (!hasAddress || source == ua.SourcePrefix(addr)) && (kind == store.BlockAddress || name == user)
	})
	if kind == store.BlockAddress {
		lifted = b.guesses.refill(newDirectGuesser(addr.Unmap()), time.Now()) || lifted
	} else if !hasAddress {
		lifted = b.guesses.refill(guesser{accountsGroup, user}, time.Now()) || lifted
	}
	if !lifted {
		return fmt.Errorf("block of %s %q %w", kind, value, store.ErrNotFound)
	}
	return nil
}

func convertLimits(a store.Access) ua.Limits {
	return ua.Limits{
		Rate: float64(a.MessagesPerSecond), Burst: a.MessageBurst, Connections: a.Connections, ConnectionsPerSource: a.ConnectionsPerAddress,
		Penalties: a.AddressFailures, PasswordFailures: a.AccountFailures, BlockTime: time.Duration(a.BlockMinutes) * time.Minute,
	}
}
