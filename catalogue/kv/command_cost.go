package kv

type countingView interface{ Spend(records int) error }

// Spend charges CPU work that reads no records to the running command. The unit is one record read, about
// a microsecond. Call it for work that grows with the product of two inputs. It returns CodeTooManyItems
// once the command exceeds its work limit. Every node must charge the same amount, so charge on cache hits
// too.
func Spend(v View, records int) error {
	if c, ok := v.(countingView); ok {
		return c.Spend(records)
	}
	return nil
}
