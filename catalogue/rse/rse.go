package rse

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// RSE is a storage element with its attributes and protocols. ID is its number in keys, UUID the id in the API.
type RSE struct {
	ID       uint32
	UUID     [16]byte
	Name     string
	Revision uint64
	// These are log times in microseconds. Deleted is 0 for an RSE that exists. The record of a deleted one
	// stays, because other records still contain its number.
	Created, Updated, Deleted int64
	// Type is TypeDisk, TypeTape or UNKNOWN.
	Type                                           string
	Deterministic, Volatile, Staging               bool
	AvailableRead, AvailableWrite, AvailableDelete bool
	// City and the fields after it describe the location and are "" if unknown.
	City, RegionCode, CountryName, Continent, TimeZone, ISP, ASN, QoSClass string
	Longitude, Latitude                                                    *float64
	// Attributes are in order of key. The one with the RSE's own name is not stored.
	Attributes []Attribute
	// Protocols are in order of host name, scheme and port.
	Protocols []Protocol

	// defaultAlgorithm and template come from cluster settings, and determine how a file's name maps to its path
	// at this RSE. defaultAlgorithm is "" for Rucio's algorithm "hash". template is nil for a built-in algorithm.
	defaultAlgorithm string
	template         *pathTemplate
}

// Attribute is one attribute of an RSE. The values "true" and "false" are booleans.
type Attribute struct{ Key, Value string }

// Protocol is one way to access an RSE.
type Protocol struct {
	Scheme, Hostname, Prefix, Impl string
	Port                           int
	LAN, WAN                       Priorities
	// ExtendedAttributes is the JSON that the client sent, or "".
	ExtendedAttributes string
}

// Priorities holds a protocol's priority for each operation in one domain. 1 is tried first, and 0 may
// disable the operation (see Protocol.Priority).
type Priorities struct {
	Read, Write, Delete                     int
	ThirdPartyCopyRead, ThirdPartyCopyWrite int
}

// PriorityNone is the priority of an operation that has never been set.
const PriorityNone = -1

const rseFormat = 1

// Flags of an RSE record.
const (
	rseDeterministic = 1 << iota
	rseVolatile
	rseStaging
	rseRead
	rseWrite
	rseDelete
	rseLongitude
	rseLatitude
)

// flagFields returns the RSE's boolean fields in the order of their bits in the stored record.
func (r *RSE) flagFields() [6]*bool {
	return [...]*bool{&r.Deterministic, &r.Volatile, &r.Staging, &r.AvailableRead, &r.AvailableWrite, &r.AvailableDelete}
}

// textFields returns the text fields in the order in which they are stored.
func (r *RSE) textFields() [9]*string {
	return [...]*string{&r.Type, &r.City, &r.RegionCode, &r.CountryName, &r.Continent, &r.TimeZone, &r.ISP, &r.ASN, &r.QoSClass}
}

// AppendRecord appends the record of an RSE, which ParseRecord reads. The RSE's number is stored in the
// key instead.
func AppendRecord(b []byte, r *RSE) []byte {
	var flags uint64
	for i, field := range r.flagFields() {
		if *field {
			flags |= 1 << i
		}
	}
	if r.Longitude != nil {
		flags |= rseLongitude
	}
	if r.Latitude != nil {
		flags |= rseLatitude
	}
	b = append(b, rseFormat)
	b = append(b, r.UUID[:]...)
	b = kv.AppendString(b, r.Name)
	b = binary.AppendUvarint(b, r.Revision)
	for _, t := range [...]int64{r.Created, r.Updated, r.Deleted} {
		b = binary.AppendVarint(b, t)
	}
	b = binary.AppendUvarint(b, flags)
	for _, field := range r.textFields() {
		b = kv.AppendString(b, *field)
	}
	for _, degrees := range [...]*float64{r.Longitude, r.Latitude} {
		if degrees != nil {
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(*degrees))
		}
	}
	b = binary.AppendUvarint(b, uint64(len(r.Attributes)))
	for _, a := range r.Attributes {
		b = kv.AppendString(kv.AppendString(b, a.Key), a.Value)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Protocols)))
	for i := range r.Protocols {
		b = appendProtocol(b, &r.Protocols[i])
	}
	return b
}

func appendProtocol(b []byte, p *Protocol) []byte {
	for _, text := range [...]string{p.Scheme, p.Hostname, p.Prefix, p.Impl, p.ExtendedAttributes} {
		b = kv.AppendString(b, text)
	}
	b = binary.AppendVarint(b, int64(p.Port))
	for _, domain := range [...]*Priorities{&p.LAN, &p.WAN} {
		for _, priority := range domain.priorityFields() {
			b = binary.AppendVarint(b, int64(*priority))
		}
	}
	return b
}

// priorityFields returns the priorities in the order in which they are stored.
func (p *Priorities) priorityFields() [5]*int {
	return [...]*int{&p.Read, &p.Write, &p.Delete, &p.ThirdPartyCopyRead, &p.ThirdPartyCopyWrite}
}

// ParseRecord decodes the record of the RSE with a number, without the cluster settings that affect paths.
func ParseRecord(id uint32, b []byte) (*RSE, error) {
	d := kv.NewRecordReader(b, rseFormat)
	r := &RSE{ID: id}
	copy(r.UUID[:], d.Take(uint64(len(r.UUID))))
	r.Name, r.Revision = d.Text(), d.Uvarint()
	r.Created, r.Updated, r.Deleted = d.Varint(), d.Varint(), d.Varint()
	flags := d.Uvarint()
	for i, field := range r.flagFields() {
		*field = flags&(1<<i) != 0
	}
	for _, field := range r.textFields() {
		*field = d.Text()
	}
	if flags&rseLongitude != 0 {
		r.Longitude = d.Float()
	}
	if flags&rseLatitude != 0 {
		r.Latitude = d.Float()
	}
	for range d.Count(2) {
		r.Attributes = append(r.Attributes, Attribute{d.Text(), d.Text()})
	}
	for range d.Count(16) {
		r.Protocols = append(r.Protocols, readProtocol(d))
	}
	return r, kv.RecordError(d.Done(), "RSE", r.Name)
}

func readProtocol(r *kv.RecordReader) Protocol {
	p := Protocol{Scheme: r.Text(), Hostname: r.Text(), Prefix: r.Text(), Impl: r.Text(), ExtendedAttributes: r.Text()}
	p.Port = int(r.Varint())
	for _, domain := range [...]*Priorities{&p.LAN, &p.WAN} {
		for _, priority := range domain.priorityFields() {
			*priority = int(r.Varint())
		}
	}
	return p
}

// UUIDString returns the RSE's id as the API shows it: 32 lower-case hexadecimal digits.
func (r *RSE) UUIDString() string { return hex.EncodeToString(r.UUID[:]) }

// Attribute returns the value of an attribute, or false. The attribute named after the RSE is always
// "true".
func (r *RSE) Attribute(key string) (string, bool) {
	for i := range r.Attributes {
		if r.Attributes[i].Key == key {
			return r.Attributes[i].Value, true
		}
	}
	if key == r.Name {
		return "true", true
	}
	return "", false
}

// TombstoneDelay returns the value of the RSE's tombstone delay attribute: the number of seconds for which
// an unlocked replica is kept. It returns 0 if the attribute is missing or invalid.
func (r *RSE) TombstoneDelay() int64 {
	text, isSet := r.Attribute(attributeTombstoneDelay)
	if !isSet {
		return 0
	}

	seconds, err := strconv.ParseInt(text, 10, 40)
	if err != nil {
		return 0
	}
	return seconds
}

func (r *RSE) setAttribute(key, value string) {
	i, found := slices.BinarySearchFunc(r.Attributes, key, func(a Attribute, key string) int { return strings.Compare(a.Key, key) })
	if !found {
		r.Attributes = slices.Insert(r.Attributes, i, Attribute{Key: key})
	}
	r.Attributes[i].Value = value
}

// deleteAttribute removes an attribute and reports whether it existed.
func (r *RSE) deleteAttribute(key string) bool {
	before := len(r.Attributes)
	r.Attributes = slices.DeleteFunc(r.Attributes, func(a Attribute) bool { return a.Key == key })
	return len(r.Attributes) < before
}

func putRSE(tx changes.Tx, r *RSE) {
	id := kv.AppendID(nil, r.ID)
	tx.Put(kv.IDKey(kv.TableRSE, r.ID), AppendRecord(nil, r))
	tx.Put(append([]byte{kv.TableRSEUUID}, r.UUID[:]...), id)
	if r.Deleted == 0 {
		tx.Put(kv.TextKey(kv.TableRSEName, r.Name), id)
	}
}

// Get returns the RSE with a name, or CodeRSENotFound.
func Get(v kv.View, name string) (*RSE, error) {
	r, found, err := findRSE(v, name)
	if err == nil && !found {
		err = errNotFound(name)
	}
	return r, err
}

func errNotFound(name string) error {
	return command.Errorf(command.CodeRSENotFound, "RSE '%s' cannot be found in vo 'def'", name)
}

func findRSE(v kv.View, name string) (*RSE, bool, error) {
	id, found, err := findID(v, name)
	if err != nil || !found {
		return nil, false, err
	}
	r, err := ByID(v, id)
	return r, err == nil, err
}

func findID(v kv.View, name string) (id uint32, found bool, err error) {
	b, found, err := v.Get(kv.TextKey(kv.TableRSEName, name))
	if err != nil || !found {
		return 0, false, err
	}
	id, _, err = kv.ParseID(b)
	return id, err == nil, kv.RecordError(err, "name of RSE", name)
}

// ByID returns the RSE with a number, even if it is deleted. An unknown number is ErrRecord.
func ByID(v kv.View, id uint32) (*RSE, error) {
	b, found, err := v.Get(kv.IDKey(kv.TableRSE, id))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, fmt.Errorf("%w: no RSE has number %d", kv.ErrRecord, id)
	}
	r, err := ParseRecord(id, b)
	if err == nil {
		err = r.loadPaths(v)
	}
	return r, err
}

// ByUUID returns the RSE with an id of the API, or CodeRSENotFound.
func ByUUID(v kv.View, uuid [16]byte) (*RSE, error) {
	notFound := command.Errorf(command.CodeRSENotFound, "RSE with id '%x' cannot be found", uuid)
	b, found, err := v.Get(append([]byte{kv.TableRSEUUID}, uuid[:]...))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, notFound
	}
	id, _, err := kv.ParseID(b)
	if err != nil {
		return nil, fmt.Errorf("RSE %x: %w", uuid, err)
	}
	r, err := ByID(v, id)
	if err != nil {
		return nil, err
	}
	if r.Deleted != 0 {
		return nil, notFound
	}
	return r, nil
}

// ParseUUID parses 32 hexadecimal digits with or without dashes, or returns false.
func ParseUUID(text string) (uuid [16]byte, ok bool) {
	digits, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(digits) != len(uuid) {
		return uuid, false
	}
	return [16]byte(digits), true
}

// Availability returns the availabilities as in the API: the sum of 4 for read, 2 for write and 1 for delete.
func (r *RSE) Availability() int {
	n := 0
	for i, available := range [...]bool{r.AvailableDelete, r.AvailableWrite, r.AvailableRead} {
		if available {
			n |= 1 << i
		}
	}
	return n
}

// Attributes of RSEs that the catalogue or the API interprets.
const (
	AttributePathAlgorithm  = "lfn2pfn_algorithm"
	AttributeVerifyChecksum = "verify_checksum"
	AttributeSignURL        = "sign_url"
	AttributeSite           = "site"
	attributeTombstoneDelay = "tombstone_delay"
)
