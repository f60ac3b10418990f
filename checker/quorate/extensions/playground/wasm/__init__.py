"""The WebAssembly back end, which translates the kernel's LLVM IR in browsers, where LLVM is unavailable.

Start with `shared_library`, which parses a module, translates each function and assembles the binary.
"""
