package command

import (
	"encoding/binary"
	"fmt"
)

// Size limits of log entries. An entry larger than CompressAbove is compressed. MaxEntry bounds the stored
// size, and MaxDecoded the decompressed size, so that a damaged or hostile entry cannot exhaust memory.
const (
	CompressAbove = 16 << 10
	// MaxEntry is the maximum size of an entry of the Raft log after compression, and so of one command.
	MaxEntry   = 2 << 20
	MaxDecoded = 80 << 20
)

// MaxIssuer is the maximum length, in bytes, of the name of the account that issues a command.
const MaxIssuer = 1 << 10

// checkDecodedSize returns an upper bound of the size of an entry with these commands before compression, in bytes.
// It returns ErrEntryTooLarge if that is above MaxDecoded, and ErrEntry if an issuer is longer than MaxIssuer.
func checkDecodedSize(commands []Command) (int, error) {
	size := 16
	for i := range commands {
		if len(commands[i].Issuer) > MaxIssuer {
			return 0, fmt.Errorf("%w: issuer of %d bytes", ErrEntry, len(commands[i].Issuer))
		}
		size += SizeOf(&commands[i])
	}
	if size > MaxDecoded {
		return 0, fmt.Errorf("%w: %d bytes before compression, limit %d", ErrEntryTooLarge, size, MaxDecoded)
	}
	return size, nil
}

// checkStoredSize returns ErrEntryTooLarge if an encoded entry is larger than MaxEntry.
func checkStoredSize(entry []byte) error {
	if len(entry) > MaxEntry {
		return fmt.Errorf("%w: %d bytes, limit %d", ErrEntryTooLarge, len(entry), MaxEntry)
	}
	return nil
}

// SizeOf returns an upper bound of what AppendCommand appends, in bytes.
func SizeOf(c *Command) int {
	return 16 + 6*binary.MaxVarintLen64 + len(c.Issuer) + len(c.Payload)
}
