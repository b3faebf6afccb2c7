package where

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTextThatWasMeantOtherwiseIsStoredWithAWarning(t *testing.T) {
	for text, advice := range map[string]string{
		`["raw","qc"]`: "--meta-file", `[raw,qc]`: "--meta-file", `['raw', 'qc']`: "--meta-file", `[]`: "--meta-file", `{"a": 1}`: "--meta-file",
		"01/03/2026": "YYYY-MM-DD", "2026-03-01 18:00 CET": "YYYY-MM-DD",
		"[draft] notes": "", "[a] and [b]": "", "{name}": "", "2026-03-01": "", "2026-03-01_run2": "", "1.2.3": "", "": "",
	} {
		value, warning := MetadataValue("app_k", text, "--text")
		assert.Equal(t, text, value)
		assert.Equal(t, advice == "", warning == "", "%s: %s", text, warning)
		assert.Contains(t, warning, advice)
	}
}

func TestBoundOfEightDigitsGetsTheFormOfADate(t *testing.T) {
	assert.Contains(t, Condition{"t", "<", "20260103"}.Mismatch("2026-01-01T10:00:00"), "2026-01-03")
	assert.Empty(t, Condition{"t", "<", "20260103"}.Mismatch("20260101"))
}
