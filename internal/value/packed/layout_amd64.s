#include "go_asm.h"
#include "textflag.h"

// SPREAD fills a register with the byte of which a constant has four.
#define SPREAD(four, to) \
	MOVL     $four, AX \
	MOVQ     AX, to \
	PSHUFD   $0, to, to

// DIGITS adds to CX the number of digits at SI+CX, which it leaves in AX. DX has a bit for each byte at SI that is no digit.
// It fails if there is none, or if more may follow than were loaded.
#define DIGITS \
	MOVQ     DX, AX \
	SHRQ     CX, AX \
	BSFQ     AX, AX \
	TESTL    AX, AX \
	JEQ      fail \
	ADDQ     AX, CX \
	CMPQ     CX, $31 \
	JHS      fail

// SI reads and DI writes. R8 is the member, R9 the number of those left, R10 the last position from which SI may read, and R11 the start of dst.
// Each value ends with the size of its packed form in CX.
//
// func packMembers(dst, text []byte, members []member) (read, written int, ascii bool)
TEXT ·packMembers(SB), NOSPLIT, $0-89
	MOVQ     dst_base+0(FP), DI
	MOVQ     DI, R11
	MOVQ     text_base+24(FP), SI
	MOVQ     text_len+32(FP), R10
	LEAQ     -const_overread(SI)(R10*1), R10
	MOVQ     members_base+48(FP), R8
	MOVQ     members_len+56(FP), R9
	SPREAD(0x22222222, X8) // quotes
	SPREAD(0x5c5c5c5c, X9) // backslashes
	SPREAD(0x1f1f1f1f, X10) // the last control character
	SPREAD(0x46464646, X11) // added to a digit, it gives one of the ten largest signed bytes
	SPREAD(0x75757575, X12) // the byte below those
	PXOR     X13, X13 // all bytes of strings, ORed

member:
	CMPQ     SI, R10
	JHI      fail
	MOVOU    (SI), X0
	MOVOU    16(SI), X1
	MOVOU    member_before(R8), X2
	MOVOU    (member_before+16)(R8), X3
	PCMPEQB  X2, X0
	PCMPEQB  X3, X1
	PMOVMSKB X0, DX
	PMOVMSKB X1, AX
	SHLL     $16, AX
	ORL      AX, DX
	NOTL     DX
	TESTL    DX, member_mask(R8)
	JNE      fail
	MOVL     member_size(R8), AX
	ADDQ     AX, SI
	MOVBLZX  (SI), BX
	CMPL     BX, $0x22
	JNE      scalar
	INCQ     SI
	XORL     CX, CX

string:
	MOVOU    (SI)(CX*1), X0
	MOVOU    X0, 2(DI)(CX*1)
	POR      X0, X13
	MOVO     X0, X1
	MOVO     X0, X2
	PMINUB   X10, X2
	PCMPEQB  X0, X2
	PCMPEQB  X8, X0
	PCMPEQB  X9, X1
	POR      X1, X0
	POR      X2, X0
	PMOVMSKB X0, DX
	TESTL    DX, DX
	JNE      quote
	ADDQ     $16, CX
	LEAQ     (SI)(CX*1), AX
	CMPQ     AX, R10
	JLS      string
	JMP      fail

quote:
	BSFL     DX, DX
	ADDQ     DX, CX
	CMPB     (SI)(CX*1), $0x22
	JNE      fail
	MOVB     $const_tagString, (DI)
	MOVB     CX, 1(DI)
	CMPQ     CX, $0x80
	JHS      long
	LEAQ     1(SI)(CX*1), SI
	ADDQ     $2, CX

packed:
	CMPB     member_wanted(R8), $0
	JEQ      next
	MOVQ     DI, AX
	SUBQ     R11, AX
	MOVL     AX, member_from(R8)
	ADDQ     CX, AX
	MOVL     AX, member_to(R8)
	ADDQ     CX, DI

next:
	ADDQ     $member__size, R8
	DECQ     R9
	JNE      member
	SUBQ     text_base+24(FP), SI
	MOVQ     SI, read+72(FP)
	SUBQ     R11, DI
	MOVQ     DI, written+80(FP)
	PMOVMSKB X13, AX
	TESTL    AX, AX
	SETEQ    ascii+88(FP)
	RET

long:
	// The length takes two bytes, so the string is copied again.
	ORB      $0x80, 1(DI)
	MOVQ     CX, AX
	SHRQ     $7, AX
	MOVB     AX, 2(DI)
	XORL     AX, AX

copy:
	MOVOU    (SI)(AX*1), X0
	MOVOU    X0, 3(DI)(AX*1)
	ADDQ     $16, AX
	CMPQ     AX, CX
	JLO      copy
	LEAQ     1(SI)(CX*1), SI
	ADDQ     $3, CX
	JMP      packed

scalar:
	CMPL     BX, $0x39
	JHI      literal
	MOVOU    (SI), X0
	MOVOU    16(SI), X1
	MOVOU    X0, 2(DI)
	MOVOU    X1, 18(DI)
	PADDB    X11, X0
	PADDB    X11, X1
	PCMPGTB  X12, X0
	PCMPGTB  X12, X1
	PMOVMSKB X0, DX
	PMOVMSKB X1, AX
	SHLL     $16, AX
	ORL      AX, DX
	NOTQ     DX
	XORL     CX, CX
	CMPL     BX, $0x2d // a minus
	JNE      whole
	INCL     CX
	MOVBLZX  1(SI), BX

whole:
	DIGITS
	CMPL     BX, $0x30 // only 0 begins with a zero
	JNE      fraction
	CMPL     AX, $1
	JNE      fail

fraction:
	CMPB     (SI)(CX*1), $0x2e
	JNE      number
	INCL     CX
	DIGITS

number:
	// An exponent differs from the text that has to follow.
	MOVB     $const_tagNumber, (DI)
	MOVB     CX, 1(DI)
	ADDQ     CX, SI
	ADDQ     $2, CX
	JMP      packed

literal:
	MOVL     (SI), AX
	ADDQ     $4, SI
	MOVL     $1, CX
	MOVB     $const_tagNil, (DI)
	CMPL     AX, $0x6c6c756e // null
	JEQ      packed
	MOVB     $const_tagTrue, (DI)
	CMPL     AX, $0x65757274 // true
	JEQ      packed
	MOVB     $const_tagFalse, (DI)
	CMPL     AX, $0x736c6166 // fals
	JNE      fail
	INCQ     SI
	CMPB     -1(SI), $0x65
	JEQ      packed

fail:
	MOVQ     $0, read+72(FP)
	MOVQ     $0, written+80(FP)
	MOVB     $0, ascii+88(FP)
	RET
