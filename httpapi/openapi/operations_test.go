package openapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIDsAreDerivedAndUnique(t *testing.T) {
	require.Equal(t, "getRsesTrashSizeByRseAndKey", derivedID("get", "/rses/{rse}/trash-size/{key}"))
	twice := object{"paths": object{"/a-b": object{"get": object{}}, "/c": object{"get": object{"operationId": "getAB"}}}}
	require.ErrorContains(t, completeOperations(twice), "another operation has the id getAB")
	require.ErrorContains(t, completeOperations(object{}), "no operation has the id")
}
