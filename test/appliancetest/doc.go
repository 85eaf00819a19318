// Package appliancetest tests a single appliance through the real binary: meetings, configuration,
// certificates, proxies, webhooks and limits.
package appliancetest
