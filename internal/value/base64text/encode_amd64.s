#include "textflag.h"

// This is Wojciech Muła's method, in registers of 128 bits, which need no VZEROUPPER.

DATA constants<>+0(SB)/8, $0x0405030401020001 // spreads each group over four bytes
DATA constants<>+8(SB)/8, $0x0a0b090a07080607
DATA constants<>+16(SB)/8, $0x0fc0fc000fc0fc00 // its first and third sextet
DATA constants<>+24(SB)/8, $0x0fc0fc000fc0fc00
DATA constants<>+32(SB)/8, $0x0400004004000040 // shifts them right
DATA constants<>+40(SB)/8, $0x0400004004000040
DATA constants<>+48(SB)/8, $0x003f03f0003f03f0 // the other two
DATA constants<>+56(SB)/8, $0x003f03f0003f03f0
DATA constants<>+64(SB)/8, $0x0100001001000010 // shifts them left
DATA constants<>+72(SB)/8, $0x0100001001000010
DATA constants<>+80(SB)/8, $0x3333333333333333 // the sextet of z
DATA constants<>+88(SB)/8, $0x3333333333333333
DATA constants<>+96(SB)/8, $0x1919191919191919 // that of Z
DATA constants<>+104(SB)/8, $0x1919191919191919
DATA constants<>+112(SB)/8, $0xfcfcfcfcfcfc4741 // what to add for A to Z, a to z, each digit, + and /
DATA constants<>+120(SB)/8, $0x0000f0edfcfcfcfc
GLOBL constants<>(SB), RODATA|NOPTR, $128

// ENCODE replaces the low 12 bytes of X0 by their 16 characters.
#define ENCODE \
	VPSHUFB X4, X0, X0; \
	VPAND X5, X0, X1; \
	VPMULHUW X6, X1, X1; \
	VPAND X7, X0, X0; \
	VPMULLW X8, X0, X0; \
	VPOR X1, X0, X0; \
	VPSUBUSB X9, X0, X1; \
	VPCMPGTB X10, X0, X2; \
	VPSUBB X2, X1, X1; \
	VPSHUFB X1, X11, X1; \
	VPADDB X1, X0, X0

// func encodeAVX(text, content *byte, groups int)
TEXT ·encodeAVX(SB), NOSPLIT, $0-24
	MOVQ text+0(FP), DI
	MOVQ content+8(FP), SI
	MOVQ groups+16(FP), CX
	VMOVDQU constants<>+0(SB), X4
	VMOVDQU constants<>+16(SB), X5
	VMOVDQU constants<>+32(SB), X6
	VMOVDQU constants<>+48(SB), X7
	VMOVDQU constants<>+64(SB), X8
	VMOVDQU constants<>+80(SB), X9
	VMOVDQU constants<>+96(SB), X10
	VMOVDQU constants<>+112(SB), X11

loop:
	VMOVDQU (SI), X0
	ENCODE
	VMOVDQU X0, (DI)
	ADDQ $12, SI
	ADDQ $16, DI
	SUBQ $4, CX
	CMPQ CX, $6
	JAE  loop

	// Two to five groups are left. The last 16 bytes have five, so nothing behind the content is read.
	LEAQ (CX)(CX*2), AX
	VMOVDQU -16(SI)(AX*1), X3
	VPSRLDQ $1, X3, X0
	ENCODE
	VMOVDQU X0, -20(DI)(CX*4)
	VPSRLDQ $4, X3, X0
	ENCODE
	VMOVDQU X0, -16(DI)(CX*4)
	RET
