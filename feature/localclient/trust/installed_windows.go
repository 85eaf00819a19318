package trust

import (
	"bytes"
	"crypto/x509"
	"unsafe"

	"golang.org/x/sys/windows"
)

// ListInstalled returns the roots that an administrator has added to the machine: by hand, by Group
// Policy or through Active Directory. The public roots are in another physical store, AuthRoot.
func ListInstalled() (installed []*x509.Certificate) {
	for _, location := range []uint32{
		windows.CERT_SYSTEM_STORE_LOCAL_MACHINE, windows.CERT_SYSTEM_STORE_LOCAL_MACHINE_GROUP_POLICY, windows.CERT_SYSTEM_STORE_LOCAL_MACHINE_ENTERPRISE,
	} {
		installed = append(installed, listRoots(location)...)
	}
	return installed
}

func listRoots(location uint32) (roots []*x509.Certificate) {
	store, err := windows.CertOpenStore(windows.CERT_STORE_PROV_SYSTEM_REGISTRY_W, 0, 0,
		location|windows.CERT_STORE_READONLY_FLAG|windows.CERT_STORE_OPEN_EXISTING_FLAG, uintptr(unsafe.Pointer(&rootStore[0])))
	if err != nil {
		return nil
	}
	defer windows.CertCloseStore(store, 0)
	for context, _ := windows.CertEnumCertificatesInStore(store, nil); context != nil; context, _ = windows.CertEnumCertificatesInStore(store, context) {
		if c, err := x509.ParseCertificate(bytes.Clone(unsafe.Slice(context.EncodedCert, context.Length))); err == nil {
			roots = append(roots, c)
		}
	}
	return roots
}

// rootStore is the store's name in UTF-16. It is global, so its address stays valid as an integer.
var rootStore = [...]uint16{'R', 'O', 'O', 'T', 0}
