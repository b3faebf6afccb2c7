package raftlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// The journal is an array of sectors, which a disk writes completely or not at all. Every sector is valid from the start.
// So an interrupted write leaves a mix of old and new valid sectors, and an invalid sector is always damage.
//
//	sector: checksum (4 bytes), pass (8), first sector of its record (2), sectors of its record (2), payload
//	record: the number of entries (4), and the entries, in the payloads of consecutive sectors
//	entry:  index (8), term (8), time (8), type (1), lengths of data and extensions (4 each), data, extensions
const (
	sectorBytes    = 512
	sectorHeadLen  = 16
	payloadBytes   = sectorBytes - sectorHeadLen
	entryHeadLen   = 33
	journalSectors = 2048
	// pageSectors is the number of sectors in a memory page. Each record begins at a page boundary, so that no
	// write touches a page with acknowledged entries.
	pageSectors = 8
	// largestRecord is the size in bytes of the largest append that goes through the journal. The journal needs one
	// sync where bbolt needs two, but its entries are later written to bbolt as well. For larger appends, that
	// costs more than it saves, so they go straight to bbolt.
	largestRecord = 48 << 10
)

// label is the header of a sector in the journal file, and identifies the record to which the sector belongs. The
// file is overwritten in cycles, called passes. Each pass has a higher number than the previous one.
type label struct {
	pass         uint64
	first, count int
}

// nextRecord returns the journal sector at which the next record begins: the first page boundary after the record
// that l describes.
func (l label) nextRecord() int {
	return (l.first + l.count + pageSectors - 1) / pageSectors * pageSectors
}

// sectorSum returns the checksum of a sector. It covers the position, so that a misplaced sector is invalid.
func sectorSum(sector []byte, position int) uint32 {
	return crc32.Update(uint32(position)+1, castagnoli, sector[4:sectorBytes])
}

// appendSectors splits a journal record into disk sectors with the header l, and appends them to b.
func appendSectors(b []byte, l label, record []byte) []byte {
	for i := range l.count {
		b = append(b, make([]byte, sectorBytes)...)
		sector := b[len(b)-sectorBytes:]
		binary.BigEndian.PutUint64(sector[4:], l.pass)
		binary.BigEndian.PutUint16(sector[12:], uint16(l.first))
		binary.BigEndian.PutUint16(sector[14:], uint16(l.count))
		record = record[copy(sector[sectorHeadLen:], record):]
		binary.BigEndian.PutUint32(sector, sectorSum(sector, l.first+i))
	}
	return b
}

// recordBytes returns the size in bytes of the journal record that holds the given Raft log entries.
func recordBytes(logs []*raft.Log) int {
	size := 4
	for _, l := range logs {
		size += entryHeadLen + len(l.Data) + len(l.Extensions)
	}
	return size
}

func appendRecord(b []byte, logs []*raft.Log) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(logs)))
	for _, l := range logs {
		var at int64
		if !l.AppendedAt.IsZero() {
			at = l.AppendedAt.UnixMicro()
		}
		b = binary.BigEndian.AppendUint64(b, l.Index)
		b = binary.BigEndian.AppendUint64(b, l.Term)
		b = binary.BigEndian.AppendUint64(b, uint64(at))
		b = append(b, byte(l.Type))
		b = binary.BigEndian.AppendUint32(b, uint32(len(l.Data)))
		b = binary.BigEndian.AppendUint32(b, uint32(len(l.Extensions)))
		b = append(append(b, l.Data...), l.Extensions...)
	}
	return b
}

var errShortRecord = errors.New("it ends within an entry")

func parseRecord(b []byte) (logs []*raft.Log, err error) {
	count, b := binary.BigEndian.Uint32(b), b[4:]
	for range count {
		if len(b) < entryHeadLen {
			return nil, errShortRecord
		}
		l := &raft.Log{Index: binary.BigEndian.Uint64(b), Term: binary.BigEndian.Uint64(b[8:]), Type: raft.LogType(b[24])}
		if at := int64(binary.BigEndian.Uint64(b[16:])); at != 0 {
			l.AppendedAt = time.UnixMicro(at)
		}
		data := uint64(binary.BigEndian.Uint32(b[25:]))
		end := data + uint64(binary.BigEndian.Uint32(b[29:]))
		if b = b[entryHeadLen:]; uint64(len(b)) < end {
			return nil, errShortRecord
		}
		l.Data, l.Extensions, b = b[:data:data], b[data:end:end], b[end:]
		if err := verifyChecksum(l); err != nil {
			return nil, err
		}
		logs = append(logs, l)
	}
	return logs, nil
}

// fillJournal writes the sectors of a new journal. It writes page by page, because the kernel may cache a large
// write as one piece, and would then flush all of it after each later small write.
func fillJournal(f *os.File) error {
	var page []byte
	for first := 0; first < journalSectors; first += pageSectors {
		page = appendSectors(page[:0], label{first: first, count: pageSectors}, nil)
		if _, err := f.Write(page); err != nil {
			return err
		}
	}
	return nil
}

// journalContent holds the Raft log entries that parseJournal has read from a journal file, and any damage found.
type journalContent struct {
	pass uint64      // number of the latest pass of writes through the file, which is reused in a cycle
	logs []*raft.Log // entries from the latest cycle of writes through the file, up to the first damaged or incomplete record
	last uint64      // highest Raft index in a complete record that follows a damaged part of the file, or 0
	// flaw describes the first damage in the file. lost is set if damage may have destroyed an acknowledged record.
	flaw, lost error
}

func parseJournal(b []byte) (c journalContent) {
	const size = journalSectors * sectorBytes
	if len(b) != size {
		c.flaw = fmt.Errorf("it has %d bytes instead of %d", len(b), size)
		b = slices.Concat(b, make([]byte, size))
	}
	// labels holds the header of each sector. It stays zero for a sector whose checksum is wrong.
	pass, labels := uint64(1), make([]label, journalSectors)
	for i := range labels {
		sector := b[i*sectorBytes:]
		if binary.BigEndian.Uint32(sector) != sectorSum(sector, i) {
			c.flaw = cmp.Or(c.flaw, fmt.Errorf("sector %d does not match its checksum", i))
			continue
		}
		labels[i] = labelOf(sector)
		pass = max(pass, labels[i].pass)
	}
	c.pass = pass
	at := 0
	for ; at < journalSectors && labels[at].pass == pass; at = labels[at].nextRecord() {
		record, complete := joinSectors(b, labels, at)
		if !complete {
			break
		}
		entries, err := parseRecord(record)
		if err != nil {
			c.lost = fmt.Errorf("the record at sector %d: %w", at, err)
			break
		}
		c.logs = append(c.logs, entries...)
	}
	if at < journalSectors && mayHideRecord(b, labels, at, pass) {
		c.lost = fmt.Errorf("the record at sector %d cannot be read: %w", at, c.flaw)
	}
	// Only the last record can be torn: each one is synced before the next one is written.
	for i, l := range labels {
		if l.pass == pass && l.first > at {
			c.lost = cmp.Or(c.lost, fmt.Errorf("the record at sector %d is incomplete, although another one follows it", at))
			c.last = max(c.last, lastIndexAt(b, labels, i))
		}
	}
	return c
}

func labelOf(sector []byte) label {
	return label{binary.BigEndian.Uint64(sector[4:]), int(binary.BigEndian.Uint16(sector[12:])), int(binary.BigEndian.Uint16(sector[14:]))}
}

// mayHideRecord reports whether damage may conceal a completely written record that began at the sector at. It
// considers only records of the given pass, which is one cycle of writes through the journal file.
func mayHideRecord(b []byte, labels []label, at int, pass uint64) bool {
	if l := labels[at]; l != (label{}) {
		return l.pass == pass && slices.Contains(labels[at:min(at+l.count, journalSectors)], label{})
	}
	// The sector's checksum is wrong, so its label (the header that names its record and its pass through the file)
	// is unreliable. If the label still names a record of an earlier pass, assume that the current pass wrote no
	// record here. The exceptions are sector 0, where every pass begins, and a sector whose checksum becomes right
	// with the current pass number: then only that number was damaged.
	sector := slices.Clone(b[at*sectorBytes:][:sectorBytes])
	l := labelOf(sector)
	binary.BigEndian.PutUint64(sector[4:], pass)
	earlier := l.pass < pass && l.first <= at && at < l.first+l.count
	return at == 0 || !earlier || sectorSum(sector, at) == binary.BigEndian.Uint32(sector)
}

// lastIndexAt returns the index of the last entry in the record that begins at a sector, or 0 if there is none.
func lastIndexAt(b []byte, labels []label, at int) uint64 {
	if record, complete := joinSectors(b, labels, at); complete {
		if logs, _ := parseRecord(record); len(logs) > 0 { // parseRecord returns no entries if it fails
			return logs[len(logs)-1].Index
		}
	}
	return 0
}

// joinSectors returns the journal record that begins at the sector with the index at, if all its sectors have been
// written.
func joinSectors(b []byte, labels []label, at int) (record []byte, complete bool) {
	l := labels[at]
	if l.first != at || l.count == 0 || at+l.count > journalSectors {
		return nil, false
	}
	for i := at; i < at+l.count; i++ {
		if labels[i] != l {
			return nil, false
		}
		record = append(record, b[i*sectorBytes+sectorHeadLen:(i+1)*sectorBytes]...)
	}
	return record, true
}
