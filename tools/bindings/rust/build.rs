//! Finds the installed C library with pkg-config.

use std::{env, path::Path, process::Command};

fn main() {
    println!("cargo:rerun-if-env-changed=PKG_CONFIG");
    println!("cargo:rerun-if-env-changed=PKG_CONFIG_PATH");
    let package = if cfg!(feature = "shared") { "oncelog-c" } else { "oncelog-c-static" };
    let output = Command::new(env::var_os("PKG_CONFIG").unwrap_or_else(|| "pkg-config".into()))
        .env("PKG_CONFIG_ALLOW_SYSTEM_LIBS", "1")
        .args(["--libs", &format!("{package} >= {}", env!("CARGO_PKG_VERSION"))])
        .output()
        .expect("cannot run pkg-config");
    assert!(
        output.status.success(),
        "install liboncelog-dev, or add its lib/pkgconfig folder to PKG_CONFIG_PATH:\n{}",
        String::from_utf8_lossy(&output.stderr)
    );
    // pkg-config escapes the spaces in a path.
    let flags = String::from_utf8_lossy(&output.stdout).replace("\\ ", "\0");
    for flag in flags.split_whitespace().map(|flag| flag.replace('\0', " ")) {
        if let Some(folder) = flag.strip_prefix("-L") {
            println!("cargo:rustc-link-search=native={folder}");
            let archive = Path::new(folder).join("liboncelog_c_static.a");
            if archive.exists() {
                println!("cargo:rerun-if-changed={}", archive.display());
            }
        } else if let Some(file) = flag.strip_prefix("-l:lib") {
            println!("cargo:rustc-link-lib=static:-bundle={}", file.trim_end_matches(".a"));
        } else if flag == "-loncelog_c_static" {
            // Without the kind, Rust 1.63 would place it after the archives that it needs.
            println!("cargo:rustc-link-lib=static:-bundle=oncelog_c_static");
        } else if let Some(name) = flag.strip_prefix("-l") {
            println!("cargo:rustc-link-lib={name}");
        }
    }
}
