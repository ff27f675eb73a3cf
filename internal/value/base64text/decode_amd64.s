#include "textflag.h"

// This is the method of Wojciech Muła and Daniel Lemire, in registers of 128 bits.

DATA decoding<>+0(SB)/8, $0x1111111111111115 // for each low nibble, the classes of high nibbles with which it is invalid
DATA decoding<>+8(SB)/8, $0x1a1b1b1b1a131111
DATA decoding<>+16(SB)/8, $0x0804080402011010 // the class of each high nibble
DATA decoding<>+24(SB)/8, $0x1010101010101010
DATA decoding<>+32(SB)/8, $0xb9b9bfbf04131000 // what to add by the high nibble; / takes the place before its own
DATA decoding<>+40(SB)/8, $0x0000000000000000
DATA decoding<>+48(SB)/8, $0x0f0f0f0f0f0f0f0f // a nibble
DATA decoding<>+56(SB)/8, $0x0f0f0f0f0f0f0f0f
DATA decoding<>+64(SB)/8, $0x2f2f2f2f2f2f2f2f // /
DATA decoding<>+72(SB)/8, $0x2f2f2f2f2f2f2f2f
DATA decoding<>+80(SB)/8, $0x0140014001400140 // joins two sextets
DATA decoding<>+88(SB)/8, $0x0140014001400140
DATA decoding<>+96(SB)/8, $0x0001100000011000 // joins two of these pairs
DATA decoding<>+104(SB)/8, $0x0001100000011000
DATA decoding<>+112(SB)/8, $0x090a040506000102 // collects the three bytes of each group
DATA decoding<>+120(SB)/8, $0xffffffff0c0d0e08
GLOBL decoding<>(SB), RODATA|NOPTR, $128

// DECODE replaces the 16 characters of X0 by their 12 bytes, and sets bits of X12 if one is invalid.
#define DECODE \
	VPSRLD $4, X0, X1; \
	VPAND X7, X1, X1; \
	VPAND X7, X0, X2; \
	VPSHUFB X2, X4, X2; \
	VPSHUFB X1, X5, X3; \
	VPAND X2, X3, X2; \
	VPOR X2, X12, X12; \
	VPCMPEQB X8, X0, X2; \
	VPADDB X2, X1, X1; \
	VPSHUFB X1, X6, X1; \
	VPADDB X1, X0, X0; \
	VPMADDUBSW X9, X0, X0; \
	VPMADDWD X10, X0, X0; \
	VPSHUFB X11, X0, X0

// func decodeAVX(content, text *byte, groups int) (ok bool)
TEXT ·decodeAVX(SB), NOSPLIT, $0-25
	MOVQ content+0(FP), DI
	MOVQ text+8(FP), SI
	MOVQ groups+16(FP), CX
	VMOVDQU decoding<>+0(SB), X4
	VMOVDQU decoding<>+16(SB), X5
	VMOVDQU decoding<>+32(SB), X6
	VMOVDQU decoding<>+48(SB), X7
	VMOVDQU decoding<>+64(SB), X8
	VMOVDQU decoding<>+80(SB), X9
	VMOVDQU decoding<>+96(SB), X10
	VMOVDQU decoding<>+112(SB), X11
	VPXOR X12, X12, X12
	JMP  next

loop:
	VMOVDQU (SI), X0
	DECODE
	VMOVDQU X0, (DI)
	ADDQ $16, SI
	ADDQ $12, DI
	SUBQ $4, CX

next:
	CMPQ CX, $4
	JA   loop

	// One to four groups are left. The last four are decoded, so nothing behind the text is read.
	LEAQ (CX)(CX*2), AX
	VMOVDQU -16(SI)(CX*4), X0
	DECODE
	VMOVDQU X0, -12(DI)(AX*1)
	VPTEST X12, X12
	SETEQ ok+24(FP)
	RET
