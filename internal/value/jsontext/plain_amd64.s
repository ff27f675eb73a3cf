#include "textflag.h"

DATA bytes<>+0(SB)/8, $0x2222222222222222 // quotes
DATA bytes<>+8(SB)/8, $0x2222222222222222
DATA bytes<>+16(SB)/8, $0x5c5c5c5c5c5c5c5c // backslashes
DATA bytes<>+24(SB)/8, $0x5c5c5c5c5c5c5c5c
DATA bytes<>+32(SB)/8, $0x2020202020202020 // spaces
DATA bytes<>+40(SB)/8, $0x2020202020202020
GLOBL bytes<>(SB), RODATA|NOPTR, $48

// OTHERS sets a bit of DX for each of the 16 bytes at SI+AX that is not plain. With a sign, bytes beyond ASCII are below a space too.
#define OTHERS \
	MOVOU    (SI)(AX*1), X0 \
	MOVO     X0, X1         \
	MOVO     X5, X2         \
	PCMPGTB  X0, X2         \
	PCMPEQB  X3, X0         \
	PCMPEQB  X4, X1         \
	POR      X1, X0         \
	POR      X2, X0         \
	PMOVMSKB X0, DX

// func plainPrefix(s string) int
TEXT ·plainPrefix(SB), NOSPLIT, $0-24
	MOVQ  s_base+0(FP), SI
	MOVQ  s_len+8(FP), BX
	XORL  AX, AX
	MOVQ  BX, CX
	SUBQ  $16, CX
	JLT   short
	MOVOU bytes<>+0(SB), X3
	MOVOU bytes<>+16(SB), X4
	MOVOU bytes<>+32(SB), X5

loop:
	OTHERS
	TESTL DX, DX
	JNE   found
	ADDQ  $16, AX
	CMPQ  AX, CX
	JLT   loop

	// The last 16 bytes overlap those before, so nothing is read behind the string.
	MOVQ CX, AX
	OTHERS
	ORL  $0x10000, DX

found:
	BSFL DX, DX
	ADDQ DX, AX

done:
	MOVQ AX, ret+16(FP)
	RET

short:
	CMPQ AX, BX
	JEQ  done
	MOVB (SI)(AX*1), DX
	CMPB DX, $0x20
	JLT  done
	CMPB DX, $0x22
	JEQ  done
	CMPB DX, $0x5c
	JEQ  done
	INCQ AX
	JMP  short
