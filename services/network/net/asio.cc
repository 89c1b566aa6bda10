// Compiles the functions of Asio that are no templates, so that no other file has to.
#include <asio/impl/src.hpp>
