package adminops

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Backups reports and triggers the scheduled backups.
type Backups interface {
	ListStatus() []BackupStatus
	ListSets() []BackupSet
	ListDestinations(ctx context.Context) []BackupDestination
	ListFiles(ctx context.Context, service, destination string) ([]BackupFile, error)
	RequestBackup(ctx context.Context) (BackupRequest, error)
}

// BackupStatus is the state of one service's backups in one destination.
type BackupStatus struct {
	Service       string    `json:"service" doc:"core, recordings or the name of a service."`
	Destination   string    `json:"destination" doc:"An element of backup.to."`
	LastBackupAt  time.Time `json:"lastBackupAt,omitzero" required:"false"`
	LastAttemptAt time.Time `json:"lastAttemptAt,omitzero" required:"false"`
	File          string    `json:"file,omitempty"`
	Bytes         int64     `json:"bytes"`
	Failures      int       `json:"failures" doc:"Failed attempts since the last backup."`
	Error         string    `json:"error,omitempty"`
	VerifiedAt    time.Time `json:"verifiedAt,omitzero" required:"false" doc:"Time of the last successful test restore."`
	VerifyError   string    `json:"verifyError,omitempty"`
	Overlap       string    `json:"overlap,omitempty" doc:"Describes another copy of this installation that backs up to the destination."`
	Future        string    `json:"-"` // reported as a finding
}

// BackupStatusList is the response of list-backups.
type BackupStatusList struct {
	Backups []BackupStatus `json:"backups" nullable:"false" doc:"Empty if backup.to is not set."`
	Sets    []BackupSet    `json:"sets" nullable:"false" doc:"Up to 100 recent sets that this node has observed, newest first."`
}

// The states of a BackupSet and of its parts.
const (
	BackupRunning    = "running"
	BackupComplete   = "complete"
	BackupIncomplete = "incomplete"
)

// BackupSet is one backup of every service in one destination.
type BackupSet struct {
	CreatedAt   time.Time    `json:"createdAt"`
	Destination string       `json:"destination" doc:"An element of backup.to."`
	State       string       `json:"state" enum:"running,complete,incomplete"`
	Parts       []BackupPart `json:"parts" nullable:"false" doc:"The appliance is first, and the KMS last."`
}

// BackupPart is the backup of one service in a set.
type BackupPart struct {
	Service string `json:"service"`
	State   string `json:"state" enum:"running,complete,incomplete"`
	File    string `json:"file,omitempty"`
	Bytes   int64  `json:"bytes"`
	Error   string `json:"error,omitempty" doc:"Empty for an incomplete part if the service has reported nothing."`
}

// BackupDestination is the use of space in one destination.
type BackupDestination struct {
	Destination string `json:"destination" doc:"An element of backup.to."`
	UsedBytes   int64  `json:"usedBytes" doc:"All backups, with their files and recordings."`
	FreeBytes   *int64 `json:"freeBytes,omitempty" doc:"Absent for a bucket."`
	Error       string `json:"error,omitempty" doc:"Why usedBytes is incomplete."`
}

// BackupDestinationList is the response of list-backup-destinations.
type BackupDestinationList struct {
	Destinations []BackupDestination `json:"destinations" nullable:"false"`
}

// BackupFile is one backup in a destination.
type BackupFile struct {
	Name      string    `json:"name"`
	CreatedAt time.Time `json:"createdAt"`
	Full      bool      `json:"full" doc:"False for an incremental backup."`
}

// BackupFileList is the response of list-backup-files.
type BackupFileList struct {
	Files []BackupFile `json:"files" nullable:"false"`
}

// BackupRequest is the response of request-backup.
type BackupRequest struct {
	RequestedAt time.Time `json:"requestedAt" doc:"A service has finished when its lastAttemptAt is no earlier than this."`
}

func (h handlers) registerBackups() {
	available := h.Backups != nil
	register(h, available, describe(adminaccess.StatusRead, "list-backups", http.MethodGet, "/backups", "Get the backup status of each service and destination"),
		func(context.Context, *noInput) (*body[BackupStatusList], error) {
			return &body[BackupStatusList]{BackupStatusList{copyList(h.Backups.ListStatus()), copyList(h.Backups.ListSets())}}, nil
		})
	register(h, available, describe(adminaccess.StatusRead, "list-backup-files", http.MethodGet, "/backups/files", "List a service's backups in a destination, newest first"),
		func(ctx context.Context, in *struct {
			Service     string `query:"service" enum:"core,kms,identity,sip,content,recorder,streaming,inbound,captions,recordings" default:"core"`
			Destination string `query:"destination" maxLength:"4096" doc:"An element of backup.to; by default the first."`
		},
		) (*body[BackupFileList], error) {
			files, err := h.Backups.ListFiles(ctx, in.Service, in.Destination)
			return &body[BackupFileList]{BackupFileList{copyList(files)}}, err
		})
	register(h, available, describe(adminaccess.StatusRead, "list-backup-destinations", http.MethodGet, "/backups/destinations", "Measure the used and free space of each destination"),
		func(ctx context.Context, _ *noInput) (*body[BackupDestinationList], error) {
			return &body[BackupDestinationList]{BackupDestinationList{copyList(h.Backups.ListDestinations(ctx))}}, nil
		})
	request := describe(adminaccess.BackupsWrite, "request-backup", http.MethodPost, "/backups", "Start a backup of every service to every destination")
	request.DefaultStatus = http.StatusAccepted
	register(h, available, request, func(ctx context.Context, _ *noInput) (*body[BackupRequest], error) {
		accepted, err := h.Backups.RequestBackup(ctx)
		return &body[BackupRequest]{accepted}, err
	})
}
