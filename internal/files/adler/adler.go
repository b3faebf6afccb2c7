// Package adler computes Adler-32 checksums faster than package hash/adler32.
package adler

import "encoding/binary"

// Sum computes the same checksum as hash/adler32, several times as fast. Instead of one byte at a
// time, it adds eight bytes at once, in the four 16-bit lanes of a word.
type Sum struct {
	sum  uint64 // Adler-32's A: one plus the sum of all bytes
	sums uint64 // Adler-32's B: the sum of the values of A after each byte
}

// New returns an Adler-32 hash in its initial state.
func New() *Sum { return &Sum{sum: 1} }

const (
	adlerModulus = 65521
	// adlerBlock is the number of bytes that are summed in the four 16-bit parts (lanes) of 64-bit words before
	// those sums are added to the checksum: 16 rows of two words. With one more row, a lane could overflow.
	adlerBlock = 16 * 16
	// adlerStretch is the number of bytes added before the modulus is taken. It is a multiple of adlerBlock.
	adlerStretch = 1 << 20
	// evenBytes and evenLanes are masks for every other byte and every other 16-bit part (lane) of a 64-bit word.
	evenBytes = 0x00ff00ff00ff00ff
	evenLanes = 0x0000ffff0000ffff
	// Multiplying a 64-bit word by laneSum puts the sum of its four 16-bit parts (lanes) into the highest lane.
	// laneWeights does the same, with the lanes weighted 3, 2, 1 and 0.
	laneSum     = 0x0001000100010001
	laneWeights = 0x0003000200010000
)

// Write adds bytes. It never fails.
func (a *Sum) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		part := rest[:min(len(rest), adlerStretch)]
		rest = rest[len(part):]
		for ; len(part) >= adlerBlock; part = part[adlerBlock:] {
			a.addBlock((*[adlerBlock]byte)(part))
		}
		for _, b := range part {
			a.sum += uint64(b)
			a.sums += a.sum
		}
		a.sum %= adlerModulus
		a.sums %= adlerModulus
	}
	return len(p), nil
}

// addBlock adds a block to the checksum, in rows of 16 bytes. Byte i counts adlerBlock-i times in Adler-32's
// second sum (a.sums): 16 times for each row that follows, plus once for each byte from it to the end of its row.
func (a *Sum) addBlock(block *[adlerBlock]byte) {
	// Each lane of left and right sums two adjacent bytes over all rows, and each lane of odd sums only the second
	// byte of such pairs. leftBefore and rightBefore add up the values that left and right had before each row.
	var left, right, odd, leftBefore, rightBefore uint64
	for i := 0; i < adlerBlock; i += 16 {
		one, two := binary.LittleEndian.Uint64(block[i:]), binary.LittleEndian.Uint64(block[i+8:])
		oddOne, oddTwo := one>>8&evenBytes, two>>8&evenBytes
		leftBefore += left
		rightBefore += right
		left += one&evenBytes + oddOne
		right += two&evenBytes + oddTwo
		odd += oddOne + oddTwo
	}
	// Add up the eight 16-bit parts of leftBefore and rightBefore in two 32-bit halves, so that they cannot
	// overflow.
	before := leftBefore&evenLanes + leftBefore>>16&evenLanes + rightBefore&evenLanes + rightBefore>>16&evenLanes
	leftSum, rightSum := left*laneSum>>48, right*laneSum>>48
	a.sums += adlerBlock*a.sum + 16*(before&0xffffffff+before>>32) + 8*leftSum
	a.sums += 2*(leftSum+rightSum+left*laneWeights>>48+right*laneWeights>>48) - odd*laneSum>>48
	a.sum += leftSum + rightSum
}

// Sum appends the checksum, as hash.Hash does.
func (a *Sum) Sum(b []byte) []byte {
	return binary.BigEndian.AppendUint32(b, uint32(a.sums<<16|a.sum))
}
