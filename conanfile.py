"""The Conan 2 recipe of the library. It links the system's dependencies, not Conan packages.

The S3 client refuses s3:// URLs unless libcurl's headers were installed when it was built.
"""

import os
import re
from typing import Any

from conan import ConanFile
from conan.errors import ConanException, ConanInvalidConfiguration
from conan.tools.build import check_min_cppstd
from conan.tools.cmake import CMake, CMakeToolchain, cmake_layout
from conan.tools.files import copy, load, rmdir


class OncelogRecipe(ConanFile):
    name = "oncelog"
    description = "Storage engine for Apache Kafka partition log directories"
    license = "Apache-2.0"
    package_type = "static-library"
    settings: Any = "os", "arch", "compiler", "build_type"  # Conan replaces this with an object
    # The library's CMake files also read some files of docs/ and tools/.
    exports_sources = (
        "CMakeLists.txt",
        "CHANGELOG.md",
        "LICENSE",
        "cmake/*",
        "docs/*",
        "index/*",
        "recovery/*",
        "storage/*",
        "tools/*",
        "txn/*",
        "!tools/bindings/rust/*target",
    )

    def set_version(self) -> None:
        path = os.path.join(self.recipe_folder, "CMakeLists.txt")
        project = re.search(r"^project\(oncelog VERSION ([\d.]+)", load(self, path), re.MULTILINE)
        if project is None:
            raise ConanException(f"{path} has no line 'project(oncelog VERSION ...'")
        self.version = project[1]

    def validate(self) -> None:
        if self.settings.os != "Linux":
            raise ConanInvalidConfiguration(f"oncelog needs Linux, not {self.settings.os}")
        check_min_cppstd(self, 20)

    def layout(self) -> None:
        cmake_layout(self)

    def generate(self) -> None:
        toolchain = CMakeToolchain(self)
        toolchain.cache_variables["ONCELOG_AS_DEPENDENCY"] = True
        toolchain.cache_variables["ONCELOG_BUILD_TESTS"] = False
        toolchain.cache_variables["ONCELOG_BUILD_TOOLS"] = False
        toolchain.generate()

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self) -> None:
        CMake(self).install()
        copy(self, "LICENSE", self.source_folder, os.path.join(self.package_folder, "licenses"))
        rmdir(self, os.path.join(self.package_folder, "share"))  # the manual

    def package_info(self) -> None:
        # CMake uses the project's own package, which has every target and finds the dependencies.
        self.cpp_info.set_property("cmake_find_mode", "none")
        self.cpp_info.builddirs = ["lib/cmake/oncelog"]
        # Other generators get the C++ library. cmake/oncelog-dependencies.cmake has the same list.
        self.cpp_info.libs = ["oncelog"]
        self.cpp_info.system_libs = "uring xxhash lz4 zstd z isal snappy pthread".split()
