package listing

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const dateTime = `[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2}`

// manifestPath matches a path that follows its checksum after any white space, as in a BagIt manifest. It does not
// match the other columns of a file whose name is a hash.
const manifestPath = `(?P<path>[^\t|]*[^\t|0-9 ][^\t|]*)`

const rcloneLs = "rclone ls"

// forms lists the line-based formats, in the order in which FindForm tries them.
var forms = []Form{
	{Name: "md5sum", pattern: regexp.MustCompile(`^(?P<more>\\)?(?:(?P<sum>[0-9a-fA-F]{32,128})(?: [ *](?P<path>.+)| (?P<path>[^\t |][^\t]*\|[^\t]*)|[ \t]+` + manifestPath + `)|` +
		`(?P<algorithm>(?:MD|SHA|BLAKE|SM|RIPEMD|KECCAK|XXH)[\w/-]*) ?\((?P<path>.+)\) ?= (?P<sum>[0-9a-fA-F]+)\s*)$`), finish: unescapeSum},
	{Name: "eos find", pattern: regexp.MustCompile(`^(?:path|url)=(?:"(?P<path>.+?)"|(?P<path>.+?))(?P<more>(?: +[a-z_]+=\S*)*) *$`), finish: parseKeyValues},
	{Name: "xrdfs ls -l", pattern: regexp.MustCompile(`^(?:(?P<kind>d)|-)[-rwxsStT]{3,9} +(?:` + dateTime + ` +(?P<size>[0-9]+)|` +
		`\S+ +\S+ +(?P<size>[0-9]+) +` + dateTime + `) (?P<path>.+)$`)},
	{Name: "aws s3 ls", pattern: regexp.MustCompile(`^(?:` + dateTime + ` +(?:(?P<size>[0-9.]+ [KMGTP]iB)|(?P<size>[0-9]+)(?: Bytes?)?)| +PRE) (?P<path>.+)$`), finish: markKey},
	{Name: rcloneLs, pattern: regexp.MustCompile(`^(?P<size>[ 0-9]{8}[0-9]+) (?P<time>` + dateTime + `\.[0-9]{9} )?(?P<path>.+)$`), finish: refuseTotalOfWc},
	{Name: "an S3 inventory", pattern: regexp.MustCompile(`^"(?P<bucket>[a-z0-9][a-z0-9._-]*)","(?P<path>[^"]+)"(?P<more>(?:,"[^"]*")*)\s*$`), finish: parseInventoryColumns, isInventory: true},
	{Name: "an S3 inventory that a spreadsheet has saved", pattern: regexp.MustCompile(`^"?(?P<bucket>[a-z0-9][a-z0-9._-]*)"?[,;\t]"?(?P<path>[^",;\t]+)"?[,;\t]"?(?P<size>[0-9]+)"?[,;\t]"?[0-9-]{10}T`), finish: parseInventoryColumns, isInventory: true},
	{Name: "path|size|time|checksum", pattern: regexp.MustCompile(`^(?P<path>.+?) *\| *(?P<size>[0-9]+) *(?:\|(?P<time>[^|]*)(?:\|(?P<sum>[^|]*)(?P<more>.*))?)?$`), finish: checkColumns, separator: '|'},
	{Name: "paths and sizes with tabs", pattern: regexp.MustCompile(`^(?P<path>[^\t]+)\t(?P<size>[0-9]+) *(?:\t(?P<time>[^\t]*)(?:\t(?P<sum>[^\t]*)(?P<more>.*))?)?$`), finish: checkColumns, separator: '\t'},
}

func (e *Entry) setPath(text string) {
	e.Location = ReadLocation(text)
	e.IsDir = strings.HasSuffix(e.Path, "/")
}

func (e *Entry) setSize(text string) {
	if text = strings.TrimSpace(text); text != "" {
		size, err := strconv.ParseUint(text, 10, 64)
		e.Bytes, e.Sized, e.Unusable = size, err == nil, err != nil
	}
}

// IsUnknown reports whether a text is a placeholder for a missing value, such as "None" or "-".
func IsUnknown(text string) bool {
	switch strings.ToLower(text) {
	case "", "-", "none", "null", "nan", "n/a", "na", `\n`:
		return true
	}
	return false
}

// setChecksum parses a checksum that may name its kind, as in AD:0cc737eb. Without a kind, its length
// decides.
func (e *Entry) setChecksum(kind, text string) {
	text = strings.ToLower(strings.TrimSpace(text))
	if named, digits, found := strings.Cut(text, ":"); found {
		kind, text = named, digits
	}
	if IsUnknown(text) {
		return
	}
	kind = strings.ToLower(kind)
	isHex := strings.Trim(text, "0123456789abcdef") == ""
	switch {
	case isHex && len(text) <= 8 && slices.Contains([]string{"", "ad", "adler", "adler32"}, kind):
		e.Adler32 = FullAdler32(text)
	case isHex && len(text) == 32 && slices.Contains([]string{"", "md", "md5"}, kind):
		e.MD5 = text
	case isHex && len(text) == 64 && slices.Contains([]string{"", "sha256", "sha-256", "sha2-256"}, kind):
		e.SHA256, e.CalledSHA256 = text, kind != ""
	default:
		e.Unusable = true
	}
}

// anyTime matches seconds since 1970, or a date or a time in any order.
var anyTime = regexp.MustCompile(`^0$|^[0-9]{8,}(T|$)|\b[0-9]+[-:/., ][0-9A-Za-z]`)

var (
	// onlyTime matches a text that has nothing but the parts of a time.
	onlyTime = regexp.MustCompile(`^(?:[-0-9:/.,+ TZ]|UTC|\b[A-Z]{2,3}[TM]\b|(?i:[ap]m|mon|tue|wed|thu|fri|sat|sun|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))+$`)
	// onlyChecksum matches an MD5 or a longer checksum, or an Adler-32. decimalName matches eight digits that are
	// more likely a date or a number.
	onlyChecksum = regexp.MustCompile(`^(?i:\w+:)?(?:[0-9a-fA-F]{32,128}|[0-9a-fA-F]{8})$`)
	decimalName  = regexp.MustCompile(`^[1-9][0-9]{7}$`)
)

// checksumDigits matches a long checksum, or an Adler-32 that has only decimal digits but cannot be a date.
var checksumDigits = regexp.MustCompile(`[0-9a-fA-F]{32}|^0[0-9]{7}$`)

func looksLikeTime(text string) bool {
	return anyTime.MatchString(text) && !checksumDigits.MatchString(text)
}

// checkColumns compares the columns after the size with their meanings.
func checkColumns(e *Entry, group func(string) string) {
	if at := strings.TrimSpace(group("time")); !IsUnknown(at) {
		if !looksLikeTime(at) {
			e.doubtPosition("the third column is not a time")
		}
		isTime := anyTime.MatchString(at) && onlyTime.MatchString(at)
		if e.PathIsChecksum = !isTime && onlyChecksum.MatchString(e.Path) && !decimalName.MatchString(e.Path); e.PathIsChecksum {
			e.doubtPosition("the path is only a checksum, and the third column is not a time")
		}
	}

	// One Adler-32 in 65,536 begins with four zeros, but a count or an id is not written with them.
	isSmall := strings.HasPrefix(e.Adler32, "0000") && !strings.Contains(group("sum"), "0000")
	if isSmall && e.Bytes > 0 {
		e.doubtPosition("the fourth column is too small for a checksum")
	}

	if IsUnknown(strings.TrimSpace(group("time")+group("sum"))) && IsTotalsLabel(e.Path) {
		e.Refusal = errTotals
	}

	further := strings.FieldsFunc(group("more"), func(r rune) bool { return r == '|' || r == '\t' })
	e.hasFurtherColumns = slices.ContainsFunc(further, func(cell string) bool { return !IsUnknown(strings.TrimSpace(cell)) })
}

var errTotals = errors.New("the line looks like a row of totals: delete it, or write ./ before the name of a file")

// refuseTotalOfWc refuses the last line of wc -c, whose lines look like those of rclone ls.
func refuseTotalOfWc(e *Entry, group func(string) string) {
	if e.Path == "total" && group("time") == "" {
		e.Refusal = errTotals
	}
}

func markKey(e *Entry, _ func(string) string) { e.IsKey = true }

const (
	byPosition   = "the list has no header that is understood, so its columns are read as path, size, time and checksum, but "
	adviceHeader = ": if they mean something else, add a header that names them"
)

func (e *Entry) doubtPosition(cause string) {
	e.Refusal = errors.New(byPosition + cause + adviceHeader)
}

var sumEscapes = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\r`, "\r")

// unescapeSum unescapes the path in a line of md5sum's output. md5sum escapes special characters in a path, such as
// a newline, and then starts the line with a backslash.
func unescapeSum(e *Entry, group func(string) string) {
	if group("more") != "" {
		e.setPath(sumEscapes.Replace(group("path")))
	}
}

// parseKeyValues parses the KEY=VALUE pairs after a path.
func parseKeyValues(e *Entry, group func(string) string) {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(group("more")) {
		key, value, _ := strings.Cut(pair, "=")
		values[key] = strings.Trim(value, `"`)
	}
	e.setSize(values["size"])
	e.setChecksum(values["checksumtype"], values["checksum"]+values["xs"])
}

// parseInventoryColumns parses the columns of an S3 inventory after the URL-encoded key. An
// inventory of all versions has three more columns before the size. The ETag is ignored, because it
// is not always an MD5.
func parseInventoryColumns(e *Entry, group func(string) string) {
	e.bucket, e.IsKey = group("bucket"), true
	if key, err := url.QueryUnescape(group("path")); err == nil {
		e.setPath(key)
	}
	cells := strings.Split(`"`+strings.TrimSuffix(group("more"), `"`), `","`)[1:]
	if len(cells) >= 3 && (cells[1] == "true" || cells[1] == "false") {
		// Skip the row, by clearing its path, if it is an old version of an S3 object or a delete marker.
		if cells[1] != "true" || cells[2] == "true" {
			e.Path = ""
		}
		cells = cells[3:]
	}
	if len(cells) > 0 {
		e.setSize(cells[0])
		e.Unusable = e.Unusable || len(cells) > 2
	}
}
