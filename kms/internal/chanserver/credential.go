package chanserver

import (
	"context"
	"sync"

	"github.com/sotto-edge/sotto/kms/internal/notice"
)

// noticesPerAccount is how many channels of one account leave the relay's budget for connections
// without a credential. Further ones work, but stay in it.
const noticesPerAccount = 64

// noticeCounts counts the open channels for which the relay has had a notice.
type noticeCounts struct {
	mu        sync.Mutex
	byAccount map[string]int
}

func (n *noticeCounts) acquire(account string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byAccount[account] >= noticesPerAccount {
		return false
	}
	n.byAccount[account]++
	return true
}

func (n *noticeCounts) release(account string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byAccount[account]--; n.byAccount[account] == 0 {
		delete(n.byAccount, account)
	}
}

// NoteCredential records that the client has authenticated as an account. The relay is told before the
// next message. It does not block, and may be called from any goroutine.
func (c *Conn) NoteCredential(account string) { c.account.Store(&account) }

// sendNotice tells the relay of a credential, once, if it has asked. The caller holds sendMu.
func (c *Conn) sendNotice(ctx context.Context) error {
	account := c.account.Load()
	if account == nil || c.noticed != nil || !c.wantsNotice || !c.server.notices.acquire(*account) {
		return nil
	}
	c.noticed = account
	return c.sendFrame(ctx, []byte(notice.Credential))
}
