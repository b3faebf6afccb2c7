package rses

import (
	"bytes"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

var (
	availabilities = [...]string{"availability_read", "availability_write", "availability_delete"}
	// mutableSettings are the keys that a request to update an RSE may contain.
	mutableSettings = [...]string{
		"name", "availability", "availability_read", "availability_write", "availability_delete", "latitude", "longitude",
		"time_zone", "rse_type", "volatile", "deterministic", "region_code", "country_name", "city", "staging_area",
		"qos_class", "continent",
	}
)

func rseUpdate(body *rucio.Fields, update *command.UpdateRSE) (err error) {
	for key := range body.Object {
		if !slices.Contains(mutableSettings[:], key) {
			return command.Errorf(command.CodeInputValidation, "The key '%.64s' does not exist for RSE properties: %s",
				key, rucio.SuggestName(key, mutableSettings[:]))
		}
	}
	if body.Has("name") {
		if update.NewName = body.RequiredString("name"); body.Err != nil {
			return body.Err
		}
		if err = names.Validate("rse", update.NewName); err != nil {
			return err
		}
	}
	update.Settings, err = rseSettings(body)
	return err
}

var rseTypes = []string{rse.TypeDisk, rse.TypeTape}

// rseSettings reads the properties of an RSE, and ignores other keys. Null clears a text or a coordinate, and
// leaves other properties unchanged.
func rseSettings(body *rucio.Fields) (*command.RSESettings, error) {
	s := &command.RSESettings{}
	if err := setAvailability(body, s); err != nil {
		return nil, err
	}
	for key, field := range map[string]**bool{
		"deterministic": &s.Deterministic, "volatile": &s.Volatile, "staging_area": &s.StagingArea,
		"availability_read": &s.AvailabilityRead, "availability_write": &s.AvailabilityWrite,
		"availability_delete": &s.AvailabilityDelete,
	} {
		if !body.Has(key) {
			continue
		}
		value, err := settingBool(body, key)
		if err != nil {
			return nil, err
		}
		*field = &value
	}
	for key, field := range map[string]**string{
		"city": &s.City, "region_code": &s.RegionCode, "country_name": &s.CountryName, "continent": &s.Continent,
		"time_zone": &s.TimeZone, "ISP": &s.Isp, "ASN": &s.Asn, "qos_class": &s.QosClass, "rse_type": &s.RseType,
	} {
		value := body.OptionalString(key)
		if body.Err != nil {
			return nil, body.Err
		}
		if _, found := body.Object[key]; found && (key != "rse_type" || body.Has(key)) {
			*field = &value
		}
	}
	if s.RseType != nil {
		if err := rucio.OneOf("rse_type", *s.RseType, rseTypes); err != nil {
			return nil, command.Errorf(command.CodeInvalidObject, "Invalid rse_type: %v", err)
		}
	}
	if s.QosClass != nil && slices.Contains([]string{"none", "null"}, strings.ToLower(*s.QosClass)) {
		*s.QosClass = ""
	}
	return s, firstError(setCoordinate(body, "longitude", &s.Longitude, &s.ClearLongitude),
		setCoordinate(body, "latitude", &s.Latitude, &s.ClearLatitude))
}

// firstError returns the first error that is not nil.
func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// setAvailability reads "availability", a bit mask of read (4), write (2) and delete (1).
func setAvailability(body *rucio.Fields, s *command.RSESettings) error {
	if !body.Has("availability") {
		return nil
	}
	// Accept a quoted number too: scripts that convert RSE data from grid information systems write it as a string.
	n, err := rucio.Object{"availability": unquotedNumber(body.Raw("availability"))}.OptionalUint("availability", 7, 0)
	if err != nil {
		return err
	}
	read, write, remove := n&4 != 0, n&2 != 0, n&1 != 0
	s.AvailabilityRead, s.AvailabilityWrite, s.AvailabilityDelete = &read, &write, &remove
	return nil
}

// settingBool reads a boolean that may be written as 0 or 1.
func settingBool(body *rucio.Fields, key string) (bool, error) {
	switch string(body.Raw(key)) {
	case "0":
		return false, nil
	case "1":
		return true, nil
	default:
		return body.RequiredBool(key)
	}
}

// setCoordinate reads a latitude or longitude into field, or sets unset if the value is null. It also accepts a
// number in a JSON string, which Rucio's command-line client sends.
func setCoordinate(body *rucio.Fields, key string, field **float64, unset *bool) error {
	raw := body.Raw(key)
	if raw == nil {
		return nil
	}
	if *unset = !body.Has(key); *unset {
		return nil
	}
	value, err := rucio.DecodeField[float64](bytes.Trim(raw, `"`), key, "a number")
	*field = &value
	return err
}

// unquotedNumber removes the quotes from a JSON string of digits. It returns any other value unchanged.
func unquotedNumber(value []byte) []byte {
	if digits := bytes.Trim(value, `"`); len(digits) > 0 && len(bytes.Trim(digits, "0123456789")) == 0 {
		return digits
	}
	return value
}

// quotedNumber turns a JSON integer into a JSON string. It returns any other value unchanged.
func quotedNumber(value []byte) []byte {
	if len(bytes.Trim(value, "0123456789")) == 0 {
		return []byte(`"` + string(value) + `"`)
	}
	return value
}
