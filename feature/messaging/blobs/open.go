package blobs

// Open returns the store in a bucket, or in dir if bucket is empty. It performs no I/O.
func Open(dir, bucket, credentials string) (Store, error) {
	if bucket == "" {
		return Directory(dir), nil
	}
	return NewBucket(bucket, credentials)
}
