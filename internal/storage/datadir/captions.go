package datadir

import "path/filepath"

// Captions returns the data directory of the captions connector that the appliance runs. Its key and
// its attachment socket have the names that they have for the streaming connector.
func Captions(data string) string { return filepath.Join(ServicesRoot(data), "captions") }
