package rse

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// The types of RSEs.
const (
	TypeDisk = "DISK"
	TypeTape = "TAPE"
)

// propertyValue returns a property of an RSE that expressions use like an attribute, or false.
func propertyValue(r *RSE, key string) (string, bool) {
	switch key {
	case "id":
		return r.UUIDString(), true
	case "rse":
		return r.Name, true
	case "vo":
		return "def", true
	case "rse_type":
		return r.Type, true
	case "qos_class":
		return r.QoSClass, true
	case "availability":
		return strconv.Itoa(r.Availability()), true
	case "longitude":
		return formatDegrees(r.Longitude), true
	case "latitude":
		return formatDegrees(r.Latitude), true
	}
	if field := r.locationField(key); field != nil {
		return *field, true
	}
	if field := r.flagField(key); field != nil {
		return strconv.FormatBool(*field), true
	}
	return "", false
}

func formatDegrees(degrees *float64) string {
	if degrees == nil {
		return ""
	}
	return strconv.FormatFloat(*degrees, 'f', -1, 64)
}

// flagField returns the field of a boolean property, or nil if the key is not one.
func (r *RSE) flagField(key string) *bool {
	switch key {
	case "deterministic":
		return &r.Deterministic
	case "volatile":
		return &r.Volatile
	case "staging_area":
		return &r.Staging
	case "availability_read":
		return &r.AvailableRead
	case "availability_write":
		return &r.AvailableWrite
	case "availability_delete":
		return &r.AvailableDelete
	default:
		return nil
	}
}

// IsPlace reports whether key names a property of an RSE's geographic location, such as city. Each such property is
// also an RSE attribute.
func IsPlace(key string) bool { return new(RSE).locationField(key) != nil }

// locationField returns the field of a location property, such as city, or nil for any other key.
func (r *RSE) locationField(key string) *string {
	switch key {
	case "city":
		return &r.City
	case "region_code":
		return &r.RegionCode
	case "country_name":
		return &r.CountryName
	case "continent":
		return &r.Continent
	case "time_zone":
		return &r.TimeZone
	case "ISP":
		return &r.ISP
	case "ASN":
		return &r.ASN
	default:
		return nil
	}
}

// normalizePropertyValue validates the value in a term key=value of an RSE expression, where key names a built-in
// property of RSEs. It returns the value in the canonical form for comparison, such as "true" for "1".
func normalizePropertyValue(key, value string) (string, error) {
	switch {
	case new(RSE).flagField(key) != nil:
		switch strings.ToLower(value) {
		case "1", "true":
			return "true", nil
		case "0", "false":
			return "false", nil
		}
		return "", command.Errorf(command.CodeInvalidObject, "Invalid boolean value: %s", value)
	case key == "rse_type" && value != TypeDisk && value != TypeTape:
		return "", command.Errorf(command.CodeInvalidObject, "Invalid rse_type: %s", value)
	case key == "availability":
		if n, err := strconv.ParseUint(value, 10, 8); err != nil || n > 7 {
			return "", command.Errorf(command.CodeInvalidObject, "Invalid availability: %s", value)
		}
	case key == "id":
		return strings.ToLower(strings.ReplaceAll(value, "-", "")), nil
	}
	return value, nil
}
