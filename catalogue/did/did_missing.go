package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Missing returns the refusal of a command that names a DID that does not exist. It is CodeInvalidObject if
// no DID can have the name.
func Missing(v kv.View, scope, name string) error {
	schema, err := names.SchemaOf(v)
	if err != nil {
		return err
	}
	if err := CheckMissing(v, schema, 0, scope, name); err != nil {
		return err
	}
	return NotFound(scope, name)
}

// CheckMissing returns CodeInvalidObject if the scope or name of a DID that was not found is invalid in the name
// schema. It accepts everything below feature level 8.
func CheckMissing(v kv.View, s *names.Schema, t command.DIDType, scope, name string) error {
	if !s.Enforced() {
		return nil
	}
	if invalid := s.CheckScope(scope); invalid != nil {
		if _, found, err := account.FindScopeID(v, scope); err != nil {
			return err
		} else if !found {
			return invalid
		}
	}
	s, err := account.SchemaIn(v, s, scope)
	if err != nil {
		return err
	}
	return s.CheckDID(t, name)
}
