# The guest of the soak test: a boot sector that appends numbered records to its IDE disk, two a second.
# It also writes each record to the place that a table on the disk names. It flushes both, and then
# acknowledges the record on the serial port. soak_guest.py has both formats.
#
# It drives the disk itself because the BIOS gives up on a frozen disk, and spins while it waits.
	.code16
	.set BUFFER, 0x8000
	.set MAGIC, 0x4b414f53		# "SOAK"
	.set READ, 0x20
	.set WRITE, 0x30
	.set FLUSH, 0xe7
	.set IDENTIFY, 0xec

	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	cld
	sti
	rdtsc
	shr $8, %eax
	and $0x3fff, %ax
	mov %ax, %bp			# tells this boot from the others

# Bisect for the first free record. Record `low` exists, and record `high` does not.
search:	mov low, %bx
	add high, %bx
	shr %bx
	cmp low, %bx
	je append
	call record
	mov $READ, %al
	call load
	jnz search
	cmpl $MAGIC, BUFFER
	je 1f
	mov %bx, high
	jmp search
1:	mov %bx, low
	jmp search

append:	inc %bx
	cmp $RECORDS, %bx
1:	jb write
	hlt
	jmp 1b
write:	mov $9, %cx			# timer ticks
1:	call sleep
	loop 1b
	movzwl %bx, %eax		# The table has 128 entries in the second sector of each block.
	shr $7, %eax
	lea 1(, %eax, 8), %eax
	mov %eax, sector
	mov $READ, %al
	call load
	jnz write
	mov %bx, %si
	and $127, %si
	shl $2, %si
	mov BUFFER(%si), %eax
	mov %eax, sector
	test %eax, %eax
	jns 2f
	mov $IDENTIFY, %al		# A negative entry counts from the present end of the disk.
	call load
	jnz write
	mov BUFFER + 120, %eax
	add %eax, sector
2:	mov $BUFFER, %di
	mov $64, %cx
1:	movl $MAGIC, (%di)
	mov %bp, 4(%di)
	mov %bx, 6(%di)
	add $8, %di
	loop 1b
	call store
	jnz write
	call record
	call store
	jnz write
	mov $FLUSH, %al
	call command
	jnz write
	mov %bp, %ax
	or $0x4000, %ax			# marks the first byte
	call send
	mov %bx, %ax
	call send
	jmp append

# Sets `sector` to that of record %bx: there is one every 4 KiB.
record:	movzwl %bx, %eax
	shl $3, %eax
	mov %eax, sector
	ret

# Fills the buffer by command %al. This and `store` return as `await` does.
load:	call command
	jnz 1f
	mov $BUFFER, %di
	rep insw
1:	ret

store:	mov $WRITE, %al
	call command
	jnz 1b
	mov $BUFFER, %si
	rep outsw
	jmp await

# Sends command %al for `sector`. Returns as `await` does.
command:
	push %ax
	mov $0x1f2, %dx
	mov $1, %al			# one sector
	out %al, %dx
	mov sector, %eax
	and $0x0fffffff, %eax
	or $0xe0000000, %eax		# LBA, first drive
	mov $4, %cx
1:	inc %dx
	out %al, %dx
	shr $8, %eax
	loop 1b
	inc %dx
	pop %ax
	out %al, %dx

# Sleeps until the disk is ready. Clears ZF on an error, and sets %dx and %cx for the transfer of a sector.
await:	mov $0x1f7, %dx
1:	in %dx, %al
	test $0x80, %al
	jz 2f
	call sleep
	jmp 1b
2:	mov $0x1f0, %dx
	mov $256, %cx
	test $0x21, %al
	ret

# Waits for an interrupt. Without KVM, a live migration by QEMU 7.2 misses the writes to a page that
# stays in the TLB. An operating system flushes it often, and this guest would never do so.
sleep:	invlpg 0			# the BIOS's data
	invlpg 0x6000			# the stack
	invlpg sector
	invlpg BUFFER
	hlt
	ret

# Sends the upper eight bits of the 15 in %ax, and then the lower seven.
send:	shl %ax
	shr %al
	xchg %al, %ah
	call 1f
	mov %ah, %al
1:	push %ax
	mov $0x3fd, %dx
2:	in %dx, %al
	test $0x20, %al
	jz 2b
	pop %ax
	mov $0x3f8, %dx
	out %al, %dx
	ret

sector:	.long 0
low:	.word 0
high:	.word RECORDS
	.org 510
	.word 0xaa55
