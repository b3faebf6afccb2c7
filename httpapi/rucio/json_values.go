package rucio

// AttributeValue returns the value of an attribute as JSON shows it: the texts true and false
// become booleans.
func AttributeValue(value string) any {
	switch value {
	case "true":
		return true
	case "false":
		return false
	default:
		return value
	}
}

// TextOrNil returns the text, or nil if it is empty, so that JSON has null.
func TextOrNil(text string) any {
	if text == "" {
		return nil
	}
	return text
}

// IsNested reports whether a JSON value is a list or an object. Refuse those before you decode a value into the type
// any, which takes many times their size.
func IsNested(value []byte) bool { return len(value) > 0 && (value[0] == '[' || value[0] == '{') }
