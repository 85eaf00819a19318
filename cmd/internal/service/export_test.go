package service

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/supervisor"
)

// AddDescriptor lists another service until the returned function is called.
func AddDescriptor(describe func(config.Config, string) supervisor.Descriptor) (remove func()) {
	descriptors = append(descriptors, describe)
	return func() { descriptors = descriptors[:len(descriptors)-1] }
}
