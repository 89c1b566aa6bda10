package ensemble

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// The layout of a batch of the log (docs/formats/wal.md).
const (
	batchAlignment   = 4096
	batchHeaderBytes = 48
)

// Spot is one byte of a file.
type Spot struct {
	File   string
	Offset int64
}

func (s Spot) String() string { return fmt.Sprintf("byte %d of %s", s.Offset, s.File) }

// Flip flips one bit of the byte.
func (s Spot) Flip() error {
	file, err := os.OpenFile(s.File, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	value := make([]byte, 1)
	if _, err := file.ReadAt(value, s.Offset); err != nil {
		return err
	}
	value[0] ^= 4
	_, err = file.WriteAt(value, s.Offset)
	return err
}

// AwaitGone waits until the file is deleted or moved away.
func (s Spot) AwaitGone() error {
	return await(healthTimeout, s.File+" is gone", func() (bool, error) {
		_, err := os.Stat(s.File)
		return errors.Is(err, os.ErrNotExist), nil
	})
}

// LogBatches returns the first byte of the body of each batch in the member's log, oldest first.
func (m *Member) LogBatches() ([]Spot, error) {
	segments, err := filepath.Glob(filepath.Join(m.DataDir, "wal", "*.wal"))
	if err != nil {
		return nil, err
	}
	var batches []Spot
	for _, segment := range segments {
		var first, id uint64
		name := strings.TrimSuffix(filepath.Base(segment), ".wal")
		if _, err := fmt.Sscanf(name, "%x-%x", &first, &id); err != nil {
			return nil, fmt.Errorf("name of %s: %w", segment, err)
		}
		content, err := os.ReadFile(segment)
		if err != nil {
			return nil, err
		}
		header := binary.LittleEndian.AppendUint64([]byte("PandoWAL"), id)
		for offset := 0; offset < len(content); offset += batchAlignment {
			if bytes.HasPrefix(content[offset:], header) {
				batches = append(batches, Spot{segment, int64(offset + batchHeaderBytes)})
			}
		}
	}
	return batches, nil
}

// TreeTable returns a byte among the records of the newest table of the member's tree. LevelDB
// writes its first table when the server starts for the second time.
func (m *Member) TreeTable() (Spot, error) {
	tables, err := filepath.Glob(filepath.Join(m.DataDir, "state-*", "tree", "*.ldb"))
	if err != nil || len(tables) == 0 {
		return Spot{}, errors.Join(fmt.Errorf("the tree of server %d has no table", m.ID), err)
	}
	return Spot{tables[len(tables)-1], 100}, nil
}

// Check runs `pandod --check`, and fails if that finds damage. REQUIRES: the member does not run.
func (m *Member) Check() error {
	return execute(filepath.Join(m.ensemble.binaries, m.binary), "--check", m.DataDir)
}

// CopyData copies the member's data directory for RollBack. REQUIRES: the member does not run.
func (m *Member) CopyData() error { return os.CopyFS(m.DataDir+".copy", os.DirFS(m.DataDir)) }

// RollBack replaces the member's data directory by its copy. REQUIRES: the member does not run.
func (m *Member) RollBack() error {
	if err := os.RemoveAll(m.DataDir); err != nil {
		return err
	}
	return os.Rename(m.DataDir+".copy", m.DataDir)
}
