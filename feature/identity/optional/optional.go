// Package optional converts settings that a request can omit.
//
// Read such a setting with [Get], and store it with [OmitZero].
//
// Guarantees:
//   - An omitted setting reads as its zero value.
package optional

// Get returns the value of a setting, or the zero value if it is omitted.
func Get[T any](setting *T) (value T) {
	if setting != nil {
		value = *setting
	}
	return value
}

// OmitZero returns a setting with a value, or nil for the zero value.
func OmitZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}
