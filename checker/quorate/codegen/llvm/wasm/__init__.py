"""WebAssembly of the kernel's LLVM text, where there is no LLVM: in a browser."""
