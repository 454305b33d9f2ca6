// SPDX-License-Identifier: MIT
//
// Watches the groups of a cluster until one is deleted, as a .NET program does on Windows. Mono finds the library by a
// <dllmap> in watch.exe.config, however the program spells its name.

using System;
using System.Runtime.InteropServices;
using System.Text;

static class Watch
{
    const uint GroupDeleted = 0x2000, GroupAdded = 0x4000, Infinite = 0xffffffff;

    [DllImport("clusapi.dll", CharSet = CharSet.Unicode, SetLastError = true)]
    static extern IntPtr OpenCluster(string name);

    [DllImport("ClusApi.dll")]
    static extern bool CloseCluster(IntPtr cluster);

    [DllImport("clusapi.dll", SetLastError = true)]
    static extern IntPtr CreateClusterNotifyPort(IntPtr port, IntPtr cluster, uint filter, UIntPtr key);

    [DllImport("CLUSAPI")]
    static extern bool CloseClusterNotifyPort(IntPtr port);

    [DllImport("ResUtils.dll")]
    static extern bool ResUtilResourcesEqual(IntPtr one, IntPtr other);

    [DllImport("resutils", EntryPoint = "ResUtilResourcesEqual")]
    static extern bool AreEqual(IntPtr one, IntPtr other);

#if WCHAR32 // .NET has no texts of 32-bit characters, so they are bytes
    [DllImport("clusapi.dll")]
    static extern uint GetClusterNotify(IntPtr port, out UIntPtr key, out uint change, byte[] name, ref uint length,
                                        uint milliseconds);

    static uint Next(IntPtr port, out UIntPtr key, out uint change, out string name)
    {
        var buffer = new byte[4 * 256];
        uint length = 256;
        uint error = GetClusterNotify(port, out key, out change, buffer, ref length, Infinite);
        name = Encoding.UTF32.GetString(buffer, 0, 4 * (int)length);
        return error;
    }
#else
    [DllImport("clusapi.dll", CharSet = CharSet.Unicode)]
    static extern uint GetClusterNotify(IntPtr port, out UIntPtr key, out uint change, StringBuilder name,
                                        ref uint length, uint milliseconds);

    static uint Next(IntPtr port, out UIntPtr key, out uint change, out string name)
    {
        var buffer = new StringBuilder(256);
        uint length = 256;
        uint error = GetClusterNotify(port, out key, out change, buffer, ref length, Infinite);
        name = buffer.ToString();
        return error;
    }
#endif

    static int Main()
    {
        IntPtr cluster = OpenCluster(null);
        IntPtr port = CreateClusterNotifyPort(new IntPtr(-1), cluster, GroupAdded | GroupDeleted, new UIntPtr(17));
        uint change = 0, events = 0;

        if (port == IntPtr.Zero) {
            Console.WriteLine("error {0}", Marshal.GetLastWin32Error());
            return 1;
        }
        if (ResUtilResourcesEqual(IntPtr.Zero, IntPtr.Zero) != AreEqual(IntPtr.Zero, IntPtr.Zero))
            return 1;
        Console.WriteLine("waiting");
        while (change != GroupDeleted) {
            UIntPtr key;
            string name;

            if (Next(port, out key, out change, out name) != 0)
                return 1;
            Console.WriteLine("{0} {1}: {2}", key, change == GroupAdded ? "added" : "deleted", name);
            events++;
        }
        Console.WriteLine("{0} events", events);
        CloseClusterNotifyPort(port);
        CloseCluster(cluster);
        return 0;
    }
}
