//! Links the installed C library. If there is none, builds the one in this repository.

use std::path::{Path, PathBuf};
use std::{env, fs, process, process::Command};

const PACKAGES: &str = "make pkg-config liburing-dev libxxhash-dev liblz4-dev \
    libzstd-dev zlib1g-dev libsnappy-dev libisal-dev libcurl4-openssl-dev";

fn main() {
    match link_flags() {
        Ok(flags) => flags.iter().for_each(|flag| link(flag)),
        Err(message) => {
            eprintln!("{message}");
            process::exit(1);
        }
    }
}

fn link_flags() -> Result<Vec<String>, String> {
    let package = if cfg!(feature = "shared") { "oncelog-c" } else { "oncelog-c-static" };
    installed_flags(package).or_else(|cause| match repository() {
        Some(repository) if !cfg!(feature = "shared") => build(&repository),
        _ => Err(format!(
            "cannot find {package}: {cause}\n\
            Install liboncelog-dev. For your own prefix, install the components dev and bindings, \
            and add its lib/pkgconfig to PKG_CONFIG_PATH."
        )),
    })
}

fn installed_flags(package: &str) -> Result<Vec<String>, String> {
    println!("cargo::rerun-if-env-changed=PKG_CONFIG");
    println!("cargo::rerun-if-env-changed=PKG_CONFIG_PATH");
    let output =
        run(Command::new(env::var_os("PKG_CONFIG").unwrap_or_else(|| "pkg-config".into()))
            .env("PKG_CONFIG_ALLOW_SYSTEM_LIBS", "1")
            .args(["--libs", &format!("{package} >= {}", env!("CARGO_PKG_VERSION"))]))?;
    // pkg-config escapes the spaces in a path.
    let output = output.replace("\\ ", "\0");
    let flags: Vec<_> = output.split_whitespace().map(|flag| flag.replace('\0', " ")).collect();
    for folder in flags.iter().filter_map(|flag| flag.strip_prefix("-L")) {
        watch(&Path::new(folder).join("liboncelog_c_static.a"));
    }
    Ok(flags)
}

/// `None` for an installed copy of the crate.
fn repository() -> Option<PathBuf> {
    let root = Path::new(&env::var_os("CARGO_MANIFEST_DIR")?).ancestors().nth(3)?.to_owned();
    root.join("txn/c/CMakeLists.txt").exists().then_some(root)
}

/// Always optimized, whatever Cargo's profile.
fn build(repository: &Path) -> Result<Vec<String>, String> {
    let inputs = "CMakeLists.txt cmake storage index recovery txn tools/common/standalone \
        tools/bindings/CMakeLists.txt tools/bindings/hide_symbols.sh";
    inputs.split(' ').for_each(|input| watch(&repository.join(input)));
    let folder = Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("engine");
    let jobs = env::var("NUM_JOBS").expect("Cargo sets it");
    let mut configure = Command::new("cmake");
    configure.arg("-S").arg(repository).arg("-B").arg(&folder);
    configure.args(["-DCMAKE_BUILD_TYPE=Release", "-DONCELOG_AS_DEPENDENCY=ON"]);
    configure.args(["-DONCELOG_BUILD_TESTS=OFF", "-DONCELOG_BUILD_TOOLS=OFF"]);
    let mut compile = Command::new("cmake");
    compile.arg("--build").arg(&folder).args(["--target", "oncelog_c_static", "-j", &jobs]);
    run(&mut configure).and_then(|_| run(&mut compile)).map_err(|cause| {
        format!(
            "liboncelog-dev is not installed, and building the engine failed: {cause}\n\
            The build needs CMake 4.4 and GCC 16 or clang 22. For its libraries on Debian:\n    \
            apt install {PACKAGES}"
        )
    })?;

    let output = folder.join("tools/bindings");
    let list = output.join("link-flags.txt");
    let others = fs::read_to_string(&list).map_err(|error| format!("{list:?}: {error}"))?;
    let mut flags = vec![format!("-L{}", output.display()), "-loncelog_c_static".to_owned()];
    flags.extend(others.lines().map(str::to_owned));
    Ok(flags)
}

/// Returns the command's standard output.
fn run(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| format!("cannot run {command:?}: {error}"))?;
    if !output.status.success() {
        return Err(format!("{command:?}\n{}", String::from_utf8_lossy(&output.stderr)));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn watch(path: &Path) {
    // Cargo takes a missing path for a changed one.
    if path.exists() {
        println!("cargo::rerun-if-changed={}", path.display());
    }
}

fn link(flag: &str) {
    if let Some(folder) = flag.strip_prefix("-L") {
        println!("cargo::rustc-link-search=native={folder}");
    } else if let Some(name) = flag.strip_prefix("-l") {
        println!("cargo::rustc-link-lib={name}");
    }
}
