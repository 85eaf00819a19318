//go:build since812db1cf

package main

import (
	"context"
	"strconv"

	"github.com/sotto-edge/sotto/client/messaging"
)

func init() { actions["use-large-space"] = useLargeSpace }

// useLargeSpace takes a member's address and password, a space and its size. It reads, lists, replies and leaves.
func useLargeSpace(ctx context.Context, url string, args []string) {
	c := connectWithPassword(ctx, url, args[0], args[1])
	space := must(c.Space(ctx, args[2]))
	readHistory(ctx, space, 0, "welcome")
	expect("members", strconv.Itoa(len(must(space.Members().List(ctx)))), args[3])
	must(space.Send(ctx, messaging.Draft{Text: "thanks"}))
	check(space.Members().Remove(ctx, c.Account()))
}
