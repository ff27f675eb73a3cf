// Package textfile reads text in the forms in which programs save it: UTF-8 with or without a byte-order mark, UTF-16 and UTF-32
// in either byte order, with lines that end with LF, CR LF or CR. For text that it can't read it returns an Error, which says
// where the problem is and how to fix it. It never replaces or omits anything.
package textfile
