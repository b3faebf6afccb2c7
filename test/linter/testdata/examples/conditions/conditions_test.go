package conditions_test

import "testing"

func TestExample(t *testing.T) {
	if err := t.Context().Err(); err != nil || t.Failed() { // want conditions
		t.Log(err)
	}
}
