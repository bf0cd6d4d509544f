//go:build oncelog_shared

package oncelog

// #cgo pkg-config: oncelog-c
import "C"
