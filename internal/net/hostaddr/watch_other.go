//go:build !linux

package hostaddr

import "context"

func followNotifications(context.Context, func()) {}
