package library

import (
	"context"
	"slices"
)

// selectProcessor returns a node that may process the recordings of a room: this one if it may.
func selectProcessor(ctx context.Context, cfg *Config, room string) (string, error) {
	region, err := cfg.Pins.FindRoomRegion(ctx, room)
	if err != nil || cfg.Pins.AllowsSelf(region) {
		return cfg.Node, err
	}
	if cfg.FindNode != nil {
		if node := cfg.FindNode(region); node != "" {
			return node, nil
		}
	}
	return "", newUnavailableError("the organization is pinned to the region " + region + ", and no node there can process the recording")
}

// assignBucketParts has a recording that any node could read from the bucket read in its region.
func assignBucketParts(ctx context.Context, cfg *Config, c chain) (chain, error) {
	if !c.last().InBucket || c.last().Node != cfg.Node {
		return c, nil
	}
	node, err := selectProcessor(ctx, cfg, c.last().Room)
	c = slices.Clone(c)
	for i := range c {
		if c[i].InBucket {
			c[i].Node = node
		}
	}
	return c, err
}

// assignJournaledParts has the parts of a lost node read in their region, because a node replays a
// journal onto its own disk.
func assignJournaledParts(ctx context.Context, cfg *Config, c chain) (err error) {
	for i, p := range c {
		if p.InBucket && p.Journaled {
			if c[i].Node, err = selectProcessor(ctx, cfg, p.Room); err != nil {
				return err
			}
		}
	}
	return nil
}
