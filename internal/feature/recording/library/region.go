package library

import (
	"context"
	"slices"
)

// selectProcessor returns a node that may make the videos of a room: this one if it may.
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
	return "", newUnavailableError("the organization is pinned to the region " + region + ", and no node there can prepare the video")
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
