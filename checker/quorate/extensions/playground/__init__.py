"""The engine of the browser playground. Start with `wasm`, the back end that replaces LLVM in a browser."""
