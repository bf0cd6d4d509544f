//go:build !oncelog_shared

package oncelog

// Each library has its own file, because Go's build cache ignores the tags of a pkg-config line.

// #cgo pkg-config: oncelog-c-static
import "C"
