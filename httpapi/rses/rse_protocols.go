package rses

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func protocolRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rses/:rse/lfns2pfns", lfnsToPFNs),
		edge.Get("/rses/:rse/protocols", listProtocols),
		edge.Get("/rses/:rse/protocols/:scheme", getProtocols),
		edge.Post("/rses/:rse/protocols/:scheme", addProtocol),
		edge.Put("/rses/:rse/protocols/:scheme", updateProtocol),
		edge.Put("/rses/:rse/protocols/:scheme/:hostname", updateProtocol),
		edge.Put("/rses/:rse/protocols/:scheme/:hostname/:port", updateProtocol),
		edge.Delete("/rses/:rse/protocols/:scheme", deleteProtocols),
		edge.Delete("/rses/:rse/protocols/:scheme/:hostname", deleteProtocols),
		edge.Delete("/rses/:rse/protocols/:scheme/:hostname/:port", deleteProtocols),
	}
}

// The domains and operations for which a protocol can have a priority.
var (
	protocolDomains    = []string{rse.DomainLAN, rse.DomainWAN}
	protocolOperations = []string{
		rse.OperationRead, rse.OperationWrite, rse.OperationDelete,
		rse.OperationThirdPartyCopyRead, rse.OperationThirdPartyCopyWrite,
	}
)

type protocolResponse struct {
	Domains            domainsResponse `json:"domains"`
	ExtendedAttributes json.RawMessage `json:"extended_attributes"`
	Hostname           string          `json:"hostname"`
	Impl               string          `json:"impl"`
	Port               int             `json:"port"`
	Prefix             string          `json:"prefix"`
	Scheme             string          `json:"scheme"`
}

type domainsResponse struct {
	LAN lanResponse `json:"lan"`
	WAN wanResponse `json:"wan"`
}

type lanResponse struct {
	Read   any `json:"read"`
	Write  any `json:"write"`
	Delete any `json:"delete"`
}

type wanResponse struct {
	lanResponse
	ThirdPartyCopyRead  any `json:"third_party_copy_read"`
	ThirdPartyCopyWrite any `json:"third_party_copy_write"`
}

// newProtocolResponses shows the protocols of an RSE in ascending order of host name, scheme and
// port.
func newProtocolResponses(r *rse.RSE) []protocolResponse {
	answers := make([]protocolResponse, 0, len(r.Protocols))
	for i := range r.Protocols {
		p := &r.Protocols[i]
		answer := protocolResponse{
			Domains: domainsResponse{
				LAN: newLANResponse(&p.LAN),
				WAN: wanResponse{
					newLANResponse(&p.WAN), priorityOrNil(p.WAN.ThirdPartyCopyRead), priorityOrNil(p.WAN.ThirdPartyCopyWrite),
				},
			},
			Hostname: p.Hostname, Impl: p.Impl, Port: p.Port, Prefix: p.Prefix, Scheme: p.Scheme,
		}
		if p.ExtendedAttributes != "" {
			answer.ExtendedAttributes = json.RawMessage(p.ExtendedAttributes)
		}
		answers = append(answers, answer)
	}
	return answers
}

func newLANResponse(p *rse.Priorities) lanResponse {
	return lanResponse{priorityOrNil(p.Read), priorityOrNil(p.Write), priorityOrNil(p.Delete)}
}

func priorityOrNil(priority int) any {
	if priority == rse.PriorityNone {
		return nil
	}
	return priority
}

func listProtocols(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		if len(r.Protocols) == 0 {
			return nil, command.Errorf(command.CodeProtocolNotSupported, "No protocols found for this RSE")
		}
		return newProtocolResponses(r), nil
	})
}

// getProtocols responds with an RSE and all its protocols. It ignores the scheme in the URL path, as Rucio does.
func getProtocols(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		return newRSEResponse(r), nil
	})
}

func addProtocol(req *edge.Request) {
	body := req.BodyFields()
	settings, err := protocolSettings(body)
	body.Check(err)
	body.Check(refusePassword(settings.GetHostname()))
	if settings.Scheme != nil && *settings.Scheme != req.Param("scheme") {
		req.IgnoreKeys("scheme")
	}
	settings.Scheme = new(req.Param("scheme"))
	req.ProposeCreated(command.TypeAddProtocol, &command.AddProtocol{Rse: req.Param("rse"), Protocol: settings})
}

func updateProtocol(req *edge.Request) {
	body := req.BodyFields()
	update := &command.UpdateProtocols{Rse: req.Param("rse"), Scheme: req.Param("scheme")}
	var err error
	update.Hostname, update.Port, err = protocolAddress(req)
	body.Check(err)
	update.Changes, err = protocolSettings(body)
	body.Check(err)
	req.ProposeEmpty(command.TypeUpdateProtocols, update)
}

func deleteProtocols(req *edge.Request) {
	drop := &command.DeleteProtocols{Rse: req.Param("rse"), Scheme: req.Param("scheme")}
	var err error
	if drop.Hostname, drop.Port, err = protocolAddress(req); err != nil {
		req.Fail(err)
		return
	}
	req.ProposeEmpty(command.TypeDeleteProtocols, drop)
}

// protocolAddress reads a protocol's host name and port from the URL path. Each is nil if the path lacks it.
func protocolAddress(req *edge.Request) (hostname *string, port *int32, err error) {
	if text, found := req.Params.Get("hostname"); found {
		hostname = &text
	}
	if text, found := req.Params.Get("port"); found {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return nil, nil, command.Errorf(command.CodeInvalidValue, "'%.64s' is not a port", text)
		}
		port = new(int32(n))
	}
	return hostname, port, nil
}

// protocolSettings reads the properties of a protocol from a body, and ignores other keys.
func protocolSettings(body *rucio.Fields) (*command.ProtocolSettings, error) {
	p := &command.ProtocolSettings{}
	for _, field := range [...]struct {
		key   string
		value **string
	}{{"scheme", &p.Scheme}, {"hostname", &p.Hostname}, {"prefix", &p.Prefix}, {"impl", &p.Impl}} {
		if !body.Has(field.key) {
			continue
		}
		text := body.RequiredString(field.key)
		if body.Err != nil {
			return p, body.Err
		}
		*field.value = &text
	}
	if body.Has("port") {
		port, err := portOf(body.Use("port"))
		if err != nil {
			return p, err
		}
		p.Port = &port
	}
	if err := setExtendedAttributes(body, p); err != nil {
		return p, err
	}
	domains, err := body.OptionalObject("domains")
	if err != nil {
		return p, err
	}
	return p, setPriorities(p, domains)
}

// portOf reads a port, which clients also write as a text.
func portOf(body rucio.Object) (int32, error) {
	if text, err := body.RequiredString("port"); err == nil {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return 0, command.Errorf(command.CodeInvalidObject, "'%.64s' is not a port", text)
		}
		return int32(port), nil
	}
	port, err := body.OptionalUint("port", 65535, 0)
	return int32(port), err
}

// setExtendedAttributes stores a protocol's extended attributes as compact JSON. An empty or false value clears them.
func setExtendedAttributes(body *rucio.Fields, p *command.ProtocolSettings) error {
	const key = "extended_attributes"
	raw := body.Raw(key)
	if raw == nil {
		return nil
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, raw); err != nil {
		return command.Errorf(command.CodeInvalidObject, "'%s' can not be read", key)
	}
	text := compact.String()
	switch text {
	case "null", "false", "{}", "[]", `""`, "0":
		text = ""
	}
	p.ExtendedAttributes = &text
	return nil
}

// setPriorities reads a protocol's priorities by domain and operation into p. Priorities of third-party copies are
// always stored under WAN, even if the body lists them under LAN.
func setPriorities(p *command.ProtocolSettings, domains rucio.Object) error {
	p.Lan, p.Wan = &command.ProtocolPriorities{}, &command.ProtocolPriorities{}
	for domain := range domains {
		priorities := p.Lan
		switch domain {
		case rse.DomainLAN:
		case rse.DomainWAN:
			priorities = p.Wan
		default:
			return command.Errorf(command.CodeProtocolDomainInvalid,
				"The protocol domain '%s' is not defined in the schema: the domains are %s", domain, strings.Join(protocolDomains, ", "))
		}
		operations, err := domains.OptionalObject(domain)
		if err != nil {
			return err
		}
		for operation, raw := range operations {
			field := priorityField(priorities, p.Wan, operation)
			if field == nil {
				return command.Errorf(command.CodeInvalidValue, "Operation '%s' not defined in schema: the operations are %s",
					operation, strings.Join(protocolOperations, ", "))
			}
			if *field, err = priorityOf(raw, operation, domain); err != nil {
				return err
			}
		}
	}
	return nil
}

func priorityField(p, wan *command.ProtocolPriorities, operation string) **int32 {
	switch operation {
	case rse.OperationRead:
		return &p.Read
	case rse.OperationWrite:
		return &p.Write
	case rse.OperationDelete:
		return &p.Delete
	case rse.OperationThirdPartyCopyRead:
		return &wan.ThirdPartyCopyRead
	case rse.OperationThirdPartyCopyWrite:
		return &wan.ThirdPartyCopyWrite
	default:
		return nil
	}
}

// priorityOf reads a priority: null for none, or an integer from 0.
func priorityOf(raw json.RawMessage, operation, domain string) (*int32, error) {
	priority := int32(rse.PriorityNone)
	if string(raw) != "null" {
		if err := json.Unmarshal(raw, &priority); err != nil || priority < 0 {
			return nil, command.Errorf(command.CodeProtocolPriorityInvalid,
				"The provided priority (%s) for operation '%s' in domain '%s' is not supported.", rucio.Abridge(raw), operation, domain)
		}
	}
	return &priority, nil
}
