package proxy

import (
	"context"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	getProxyConfig = windows.NewLazySystemDLL("winhttp.dll").NewProc("WinHttpGetIEProxyConfigForCurrentUser")
	globalFree     = windows.NewLazySystemDLL("kernel32.dll").NewProc("GlobalFree")
)

// readSystemSettings returns the Internet options, which include those that Group Policy sets.
func readSystemSettings(context.Context) Settings {
	var config struct { // WINHTTP_CURRENT_USER_IE_PROXY_CONFIG
		discover             int32
		pac, proxies, bypass *uint16
	}
	if ok, _, _ := getProxyConfig.Call(uintptr(unsafe.Pointer(&config))); ok == 0 {
		return Settings{}
	}
	return parseWindows(config.discover != 0, takeString(config.pac), takeString(config.proxies), takeString(config.bypass))
}

// takeString copies and frees a string that WinHTTP has allocated.
func takeString(p *uint16) string {
	text := windows.UTF16PtrToString(p)
	if p != nil {
		_, _, _ = globalFree.Call(uintptr(unsafe.Pointer(p)))
	}
	return text
}
