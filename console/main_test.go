package console

// Pages must be whole in tests, however busy the machine is.
func init() { searchTime = fullSearchTime }
