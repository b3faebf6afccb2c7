package kv

type countingView interface{ Spend(records int) error }

// Spend counts CPU work that reads no records against the running command's work limit. The unit is one record
// read, about a microsecond. Call it for work that grows with the product of two inputs. It returns
// CodeTooManyItems once the command exceeds the limit. Every node must count the same amount, so call it on
// cache hits too.
func Spend(v View, records int) error {
	if c, ok := v.(countingView); ok {
		return c.Spend(records)
	}
	return nil
}
