package pgserver

import (
	"errors"
	"os"
	"path/filepath"
)

func (s *Server) locateBaseBackup() string { return filepath.Join(s.Dir, "base") }

// TakeBaseBackup copies the running server with pg_basebackup.
func (s *Server) TakeBaseBackup() error {
	return Run("pg_basebackup", "-h", s.Dir, "-p", s.port(), "-U", "postgres", "-D", s.locateBaseBackup(), "-X", "stream", "-c", "fast", "--no-sync")
}

// RestoreBaseBackup stops the server, and moves that copy into the place of its data.
func (s *Server) RestoreBaseBackup() error {
	s.Stop()
	return errors.Join(os.RemoveAll(s.DataDir()), os.Rename(s.locateBaseBackup(), s.DataDir()))
}
