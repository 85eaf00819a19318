package health

import "slices"

// Kind classifies a finding. It is the label of the metric sotto_fault or sotto_advice. Each kind needs
// an alert rule, a row in docs/reference/monitoring.md and a title in the console; a test checks all three.
type Kind string

// The kinds of faults: something that is turned on does not work.
const (
	CrashLoop            Kind = "crash_loop"
	ServiceNotReady      Kind = "service_not_ready"
	DatabaseUnavailable  Kind = "database_unavailable"
	DatabaseLost         Kind = "database_lost"
	DatabaseRewound      Kind = "database_rewound"
	LocalCopyUnusable    Kind = "local_copy_unusable"
	DependencyFailing    Kind = "dependency_failing"
	DiskFull             Kind = "disk_full"
	CertificateInvalid   Kind = "certificate_invalid"
	Overloaded           Kind = "overloaded"
	BackupMissing        Kind = "backup_missing"
	BackupLinesOverlap   Kind = "backup_lines_overlap"
	ConnectorNotApproved Kind = "connector_not_approved"
	ServiceMissing       Kind = "service_missing"
	ServiceFailing       Kind = "service_failing"
	DLPWithoutProvider   Kind = "dlp_without_provider"
	KMSDomainWrong       Kind = "kms_domain_wrong"
	ClockWrong           Kind = "clock_wrong"
	MediaAddressWrong    Kind = "media_address_wrong"
	RelayAddressMissing  Kind = "relay_address_missing"
	RelayNotRunning      Kind = "relay_not_running"
	AllocationsNotSaved  Kind = "allocations_not_saved"
	StandbyUnavailable   Kind = "standby_unavailable"
	MailFailing          Kind = "mail_failing"
	SettingsNotApplied   Kind = "settings_not_applied"
	StorageFull          Kind = "storage_full"
)

// The kinds of advice, which never changes the status of /readyz.
const (
	AuditArchivingStopped Kind = "audit_archiving_stopped"
	BackupNotConfigured   Kind = "backup_not_configured"
	BackupFailed          Kind = "backup_failed"
	CertificateWarning    Kind = "certificate_warning"
	DependencyWarning     Kind = "dependency_warning"
	DomainsDiffer         Kind = "domains_differ"
	PortCollision         Kind = "port_collision"
	RecoveryKitOutdated   Kind = "recovery_kit_outdated"
	SealKeyBesideData     Kind = "seal_key_beside_data"
	StorageLow            Kind = "storage_low"
	TrunkFailing          Kind = "trunk_failing"
	UpdateAvailable       Kind = "update_available"
	UpdateCheckFailed     Kind = "update_check_failed"
	UpgradeFailed         Kind = "upgrade_failed"
)

var (
	faultKinds = []Kind{
		CrashLoop, ServiceNotReady, DatabaseUnavailable, DatabaseLost, DatabaseRewound, DiskFull, CertificateInvalid, Overloaded,
		BackupMissing, ConnectorNotApproved, ServiceMissing, DLPWithoutProvider, KMSDomainWrong, MailFailing, SettingsNotApplied, ServiceFailing,
		BackupLinesOverlap,
		LocalCopyUnusable, RelayAddressMissing, RelayNotRunning, StandbyUnavailable, AllocationsNotSaved,
		ClockWrong, MediaAddressWrong, StorageFull, DependencyFailing,
	}
	adviceKinds = []Kind{
		BackupNotConfigured, BackupFailed, CertificateWarning, DomainsDiffer, PortCollision, SealKeyBesideData,
		UpdateAvailable, UpdateCheckFailed, UpgradeFailed, RecoveryKitOutdated, TrunkFailing, StorageLow, AuditArchivingStopped,
		DependencyWarning,
	}
)

// IsAdvice reports whether findings of this kind leave every feature working.
func (k Kind) IsAdvice() bool { return slices.Contains(adviceKinds, k) }
