package rse

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The expected values are those of Go 1.26. Apply depends on them, so change the code if a release of Go changes them.
func TestOddExtendedAttributesAreFrozen(t *testing.T) {
	for attributes, want := range map[string]string{
		`{"web_service_path":"a","web_service_path":"b"}`: "b",
		`{"web_service_path":"a","web_service_path":1}`:   "",
		`{"WEB_SERVICE_PATH":"a"}`:                        "a",
		`{"webservicepath":"a"}`:                          "",
		`{"web_service_path":"\ud800","n":1e999}`:         "\ufffd",
	} {
		p := Protocol{Impl: "i", Scheme: "srm", ExtendedAttributes: attributes}
		assert.NoError(t, p.validate(), attributes)
		assert.Equal(t, want, p.webServicePath(), attributes)
	}
}
