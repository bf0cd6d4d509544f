name: Toolchains
description: Installs micromamba, and the releases of Go, Java, Maven, Node.js, Python and Rust that Debian lacks.

runs:
  using: composite
  steps:
    - shell: bash
      run: apt-get install --yes --no-install-recommends curl
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - uses: actions/setup-go@v6
      with:
        go-version-file: tools/bindings/go/go.mod
        cache: false
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: dtolnay/rust-toolchain@master
      with:
        toolchain: "1.100"
        components: clippy, rustfmt
    - name: Install Maven
      shell: bash
      run: |
        mkdir /opt/maven
        curl --fail --silent --show-error --location \
          "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$VERSION/apache-maven-$VERSION-bin.tar.gz" |
          tar --extract --gzip --strip-components=1 --directory /opt/maven
        ln --symbolic /opt/maven/bin/mvn /usr/local/bin
      env:
        VERSION: 3.10.3
    # The builds of actions/setup-python are for Ubuntu. Only the interpreter is linked, because the
    # environment's other programs, such as openssl, would hide Debian's.
    - name: Install Python
      shell: bash
      run: |
        version=$(<.python-version)
        micromamba create --quiet --yes --prefix /opt/python --override-channels -c conda-forge "python=$version" pip
        ln --symbolic /opt/python/bin/python3 "/opt/python/bin/python$version" /usr/local/bin
