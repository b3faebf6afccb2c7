package rse

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Limits of a protocol's texts and numbers. Lengths are in bytes.
const (
	maxPrefix             = 1024
	maxExtendedAttributes = 4000
	maxPort               = 65535
	maxPriority           = 1 << 20
)

// defaultHostname is the host name of a new protocol that names none.
const defaultHostname = "localhost"

// AddProtocol executes command.AddProtocol: it adds a protocol to an RSE.
func AddProtocol(tx changes.Tx, at kv.Stamp, c *command.AddProtocol) ([]byte, error) {
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionAddProtocol)
	if err != nil {
		return nil, err
	}
	p, err := r.addProtocol(tx, c.Protocol)
	if err != nil {
		return nil, err
	}
	storeRSE(tx, at, r, changes.ChangedProtocol, p.Scheme, "")
	return nil, nil
}

func (r *RSE) addProtocol(v kv.View, s *command.ProtocolSettings) (Protocol, error) {
	none := Priorities{PriorityNone, PriorityNone, PriorityNone, PriorityNone, PriorityNone}
	p := Protocol{Hostname: defaultHostname, LAN: none, WAN: none}
	if err := p.applySettings(s); err != nil {
		return p, err
	}
	if err := checkWebService(v, &p, true); err != nil {
		return p, err
	}
	if len(r.Protocols) >= maxRSEParts {
		return p, command.Errorf(command.CodeTooManyItems, "RSE '%s' has %d protocols already", r.Name, maxRSEParts)
	}
	if err := checkPrefix(v, "", p.Prefix); err != nil {
		return p, err
	}
	return p, r.insertProtocol(v, p)
}

// UpdateProtocols executes command.UpdateProtocols: it changes the protocol with a scheme, a host name and a port.
func UpdateProtocols(tx changes.Tx, at kv.Stamp, c *command.UpdateProtocols) ([]byte, error) {
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionUpdateProtocols)
	if err != nil {
		return nil, err
	}
	key := Protocol{Scheme: c.Scheme, Hostname: c.GetHostname(), Port: int(c.GetPort())}
	i, found, err := r.findProtocol(tx, key)
	if err != nil {
		return nil, err
	}
	if !found || c.Hostname == nil || c.Port == nil {
		return nil, command.Errorf(command.CodeProtocolNotSupported, "RSE '%s' does not support protocol '%s' for hostname '%s' on port '%d'",
			c.Rse, c.Scheme, c.GetHostname(), c.GetPort())
	}
	before := r.Protocols[i]
	if err := r.changeProtocol(tx, i, c.Changes); err != nil {
		return nil, err
	}
	storeRSE(tx, at, r, changes.ChangedProtocol, c.Scheme, "")
	return nil, r.noteRelocation(tx, at, before)
}

// findProtocol returns the index in r.Protocols of the protocol with key's scheme, host and port. API requests name
// a protocol in their URL path, where the host cannot be empty. So since feature level 10, the host localhost also
// matches a protocol without a host, such as file:///data.
func (r *RSE) findProtocol(v kv.View, key Protocol) (i int, found bool, err error) {
	if key.Hostname, err = r.storedHostname(v, key); err != nil {
		return 0, false, err
	}

	if i, found = slices.BinarySearchFunc(r.Protocols, key, compareProtocols); found || key.Hostname != defaultHostname {
		return i, found, nil
	}
	return r.findHostless(v, key)
}

// findHostless returns the index in r.Protocols of the protocol that has no host, and the scheme and port of key.
// Below feature level 10, it finds none.
func (r *RSE) findHostless(v kv.View, key Protocol) (i int, found bool, err error) {
	key.Hostname = ""
	if i, found = slices.BinarySearchFunc(r.Protocols, key, compareProtocols); found {
		found, err = kv.Reached(v, kv.Level10)
	}
	return i, found, err
}

// changeProtocol applies the settings s to r.Protocols[i], and validates the result.
func (r *RSE) changeProtocol(v kv.View, i int, s *command.ProtocolSettings) error {
	p := r.Protocols[i]
	if err := p.applySettings(s); err != nil {
		return err
	}
	if err := checkWebService(v, &p, false); err != nil {
		return err
	}
	if err := checkPrefix(v, r.Protocols[i].Prefix, p.Prefix); err != nil {
		return err
	}

	if compareProtocols(p, r.Protocols[i]) == 0 {
		r.Protocols[i] = p
		return nil
	}
	r.Protocols = slices.Delete(r.Protocols, i, i+1)
	return r.insertProtocol(v, p)
}

// DeleteProtocols executes command.DeleteProtocols: it removes all protocols of a scheme, or only those
// with a host name and port.
func DeleteProtocols(tx changes.Tx, at kv.Stamp, c *command.DeleteProtocols) ([]byte, error) {
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionDeleteProtocols)
	if err != nil {
		return nil, err
	}

	before := r.Protocols
	var kept []Protocol
	for _, p := range before {
		host, err := r.storedHostname(tx, Protocol{Scheme: c.Scheme, Hostname: c.GetHostname(), Port: p.Port})
		if err != nil {
			return nil, err
		}

		isNamed := p.Scheme == c.Scheme && (c.Hostname == nil || host == p.Hostname) && (c.Port == nil || int(*c.Port) == p.Port)
		if !isNamed {
			kept = append(kept, p)
		}
	}

	r.Protocols = kept
	if len(r.Protocols) == len(before) {
		return nil, command.Errorf(command.CodeProtocolNotSupported, "RSE '%s' does not support protocol '%s'", c.Rse, c.Scheme)
	}
	storeRSE(tx, at, r, changes.ChangedProtocol, c.Scheme, "")
	return nil, r.noteRelocation(tx, at, before...)
}

// checkPrefix refuses to change a protocol's path prefix to one with the segment "." or "..", which could lead out
// of the RSE's directory on the storage. An unchanged prefix is always accepted.
func checkPrefix(v kv.View, old, prefix string) error {
	if prefix == old {
		return nil
	}
	schema, err := names.SchemaOf(v)
	if err != nil {
		return err
	}
	return schema.CheckSegments("prefix", prefix)
}

// insertProtocol inserts a protocol in order, or returns CodeProtocolExists.
func (r *RSE) insertProtocol(v kv.View, p Protocol) (err error) {
	if p.Hostname, err = r.storedHostname(v, p); err != nil {
		return err
	}

	i, found := slices.BinarySearchFunc(r.Protocols, p, compareProtocols)
	if found {
		return command.Errorf(command.CodeProtocolExists, "Protocol '%s' on port %d already registered for  '%s' with hostname '%s'.",
			p.Scheme, p.Port, r.Name, p.Hostname)
	}
	r.Protocols = slices.Insert(r.Protocols, i, p)
	return nil
}

func (p *Protocol) applySettings(s *command.ProtocolSettings) error {
	if s == nil {
		s = &command.ProtocolSettings{}
	}
	for _, text := range [...]struct{ field, value *string }{
		{&p.Scheme, s.Scheme},
		{&p.Hostname, s.Hostname},
		{&p.Prefix, s.Prefix},
		{&p.Impl, s.Impl},
		{&p.ExtendedAttributes, s.ExtendedAttributes},
	} {
		if text.value != nil {
			*text.field = *text.value
		}
	}
	if s.Port != nil {
		p.Port = int(*s.Port)
	}
	for _, domain := range [...]struct {
		priorities *Priorities
		given      *command.ProtocolPriorities
	}{{&p.LAN, s.Lan}, {&p.WAN, s.Wan}} {
		if err := domain.priorities.applyPriorities(domain.given); err != nil {
			return err
		}
	}
	return p.validate()
}

func (p *Priorities) applyPriorities(given *command.ProtocolPriorities) error {
	if given == nil {
		return nil
	}
	values := [...]*int32{given.Read, given.Write, given.Delete, given.ThirdPartyCopyRead, given.ThirdPartyCopyWrite}
	for i, field := range p.priorityFields() {
		switch value := values[i]; {
		case value == nil:
		case *value < PriorityNone || *value > maxPriority:
			return command.Errorf(command.CodeProtocolPriorityInvalid, "The provided priority (%d) is not supported.", *value)
		default:
			*field = int(*value)
		}
	}
	return nil
}

func (p *Protocol) validate() error {
	if p.Impl == "" || p.Scheme == "" {
		return command.Errorf(command.CodeInvalidObject, "Missing values!")
	}
	for _, text := range [...]struct {
		name, value string
		longest     int
	}{
		{"scheme", p.Scheme, names.MaxText}, {"hostname", p.Hostname, names.MaxText}, {"impl", p.Impl, names.MaxText}, {"prefix", p.Prefix, maxPrefix},
	} {
		if len(text.value) > text.longest || !names.IsPlainText(text.value) {
			return command.Errorf(command.CodeInvalidObject, "'%s' is no text of at most %d characters", text.name, text.longest)
		}
	}
	if !isScheme(p.Scheme) {
		return command.Errorf(command.CodeInvalidObject, "'%.64s' is no scheme", p.Scheme)
	}
	if p.Port < 0 || p.Port > maxPort {
		return command.Errorf(command.CodeInvalidObject, "'port' is not between 0 and %d", maxPort)
	}
	if len(p.ExtendedAttributes) > maxExtendedAttributes || p.ExtendedAttributes != "" && !json.Valid([]byte(p.ExtendedAttributes)) {
		return command.Errorf(command.CodeInvalidObject, "'extended_attributes' is no JSON of at most %d characters", maxExtendedAttributes)
	}
	return nil
}

// checkWebService refuses an SRM protocol that lacks the extended attribute web_service_path. From feature level 8
// on, as in Rucio, the attribute is required only when the protocol is added, and its value may be empty.
func checkWebService(v kv.View, p *Protocol, added bool) error {
	if p.Scheme != "srm" {
		return nil
	}
	mayBeEmpty, err := kv.Reached(v, kv.Level8)
	if err != nil {
		return err
	}
	missing := p.webServicePath() == ""
	if mayBeEmpty {
		missing = added && !strings.Contains(p.ExtendedAttributes, "web_service_path")
	}
	if missing {
		return command.Errorf(command.CodeInvalidObject, "Missing values! For SRM, extended_attributes and web_service_path must be specified")
	}
	return nil
}
