#!/usr/bin/env python3
"""Other projects find libdlog: Meson as a subproject from a git address, CMake and pkg-config in the Debian packages.

    test_packages.py BUILD SOURCE
"""
import glob, os, shutil, subprocess, sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from lib.folder import temporary    # noqa: E402
from lib.tap import Skip, Tap       # noqa: E402

def run(*command, **how):
    if shutil.which(command[0]) is None:
        raise Skip(f"no {command[0]}")
    done = subprocess.run(command, text=True, capture_output=True, timeout=600, **how)
    assert done.returncode == 0, f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout

def project(folder, source, files):
    """A project around examples/hello.c."""
    for name, text in files.items():
        os.makedirs(os.path.dirname(os.path.join(folder, name)), exist_ok=True)
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.write(text)
    shutil.copy(os.path.join(source, "examples", "hello.c"), folder)
    return os.path.join(folder, "build")

def works(program, is_shared, **env):
    assert ("libdlog.so.0" in run("readelf", "-d", program)) == is_shared
    with temporary("hello") as folder:
        assert "0 alice=tea" in run(program, cwd=folder, env={**os.environ, **env})

def subproject(folder, source):
    """Of the files as they are now, committed or not."""
    origin = os.path.join(folder, "origin")
    for name in ("src", "include", "tools", "deploy/cmake"):
        shutil.copytree(os.path.join(source, name), os.path.join(origin, name))
    shutil.copy(os.path.join(source, "meson.build"), origin)
    for words in (["init", "-b", "main"], ["add", "."], ["-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", "all"]):
        run("git", "-C", origin, *words, env={"PATH": os.environ["PATH"]})
    build = project(os.path.join(folder, "user"), source, {
        "meson.build": "project('user', 'c')\nexecutable('hello', 'hello.c', dependencies: dependency('dlog'))\n",
        "subprojects/dlog.wrap": f"[wrap-git]\nurl = file://{origin}\nrevision = main\n\n[provide]\ndependency_names = dlog\n"})
    said = run("meson", "setup", "--force-fallback-for=dlog", "--buildtype=plain", build, os.path.dirname(build))
    assert not any(name in said for name in ("rdkafka", "openssl", "cmocka", "protoc")), f"it asks for more than it needs:\n{said}"
    for kind in ("shared", "static"):
        run("meson", "configure", build, f"-Ddlog:default_library={kind}")
        run("ninja", "-C", build)
        works(os.path.join(build, "hello"), kind == "shared")

def packages(folder, build, source):
    """Unpacked, they are an installation that has been moved."""
    if shutil.which("dpkg-shlibdeps") is None:
        raise Skip("no dpkg-dev")
    root = os.path.join(folder, "root")
    library, development = run(os.path.join(source, "deploy", "debian", "library.sh"), build, "1.2", folder).split()
    assert "libzstd1" in run("dpkg-deb", "-f", library, "Depends") and "libdlog0 (= 1.2)" in run("dpkg-deb", "-f", development, "Depends")
    for package in (library, development):
        run("dpkg-deb", "-x", package, root)
    headers = {os.path.basename(path) for path in glob.glob(os.path.join(source, "include", "*.h*"))}
    assert set(os.listdir(os.path.join(root, "usr", "include"))) == headers
    assert not run("find", root, "-xtype", "l"), "links that lead nowhere"
    [pc] = glob.glob(os.path.join(root, "usr", "lib*", "**", "pkgconfig"), recursive=True)
    flags = run("pkg-config", "--cflags", "--libs", "dlog", env={**os.environ, "PKG_CONFIG_PATH": pc, "PKG_CONFIG_SYSROOT_DIR": root})
    run("cc", os.path.join(source, "examples", "hello.c"), "-o", os.path.join(folder, "hello"), *flags.split())
    works(os.path.join(folder, "hello"), True, LD_LIBRARY_PATH=os.path.dirname(pc))
    return root

def cmake(folder, root, source):
    if root is None:
        raise Skip("there are no packages")
    build = project(os.path.join(folder, "cmake"), source, {"CMakeLists.txt": """
        cmake_minimum_required(VERSION 3.16)
        project(user C)
        find_package(dlog 99 QUIET)
        if(dlog_FOUND)
          message(FATAL_ERROR "too old a version was taken")
        endif()
        find_package(dlog 0.1 REQUIRED)
        foreach(kind dlog static)
          add_executable(hello-${kind} hello.c)
          target_link_libraries(hello-${kind} dlog::${kind})
        endforeach()
        """})
    run("cmake", "-G", "Ninja", "-S", os.path.dirname(build), "-B", build, f"-DCMAKE_PREFIX_PATH={root}/usr")
    run("ninja", "-C", build)
    works(os.path.join(build, "hello-dlog"), True)
    works(os.path.join(build, "hello-static"), False)

def main(build, source):
    points = Tap()
    with temporary("packages") as folder:
        points.run("a subproject of Meson, shared and static", subproject, folder, source)
        root = points.run("libdlog0 and libdlog-dev", packages, folder, build, source)
        points.run("find_package of CMake, shared and static", cmake, folder, root, source)
    return points.done()

if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
