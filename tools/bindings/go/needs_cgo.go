//go:build !cgo

package oncelog

// The compiler reports this name as undefined, which states the cause.
var _ = oncelog_needs_cgo__install_a_C_compiler_and_set_CGO_ENABLED_to_1
